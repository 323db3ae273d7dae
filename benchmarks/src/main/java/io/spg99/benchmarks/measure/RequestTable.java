package io.spg99.benchmarks.measure;

import io.spg99.harness.BucketRequest;
import java.util.List;
import java.util.Set;

/** Prints requests to a bucket for each minute, by their kind. The bytes include the headers of HTTP. */
public record RequestTable(double minutes) {

    private static final Set<String> UPLOADS = Set.of("PUT", "POST");

    /** Prints the heading. */
    public static RequestTable begin(String title, long nanos) {
        System.out.printf("%nrequests a minute of %s%n", title);
        System.out.printf(
                "%-24s %8s %8s %8s %8s %12s %12s%n", "", "GET", "LIST", "PUT", "DELETE", "kB in PUTs", "other kB");
        return new RequestTable(nanos / 60e9);
    }

    public void row(String name, List<BucketRequest> requests) {
        List<BucketRequest> uploads = only(requests, UPLOADS);
        System.out.printf(
                "%-24s %8.1f %8.1f %8.1f %8.1f %12.0f %12.0f%n",
                name,
                only(requests, Set.of("GET", "HEAD")).size() / minutes,
                only(requests, Set.of("LIST")).size() / minutes,
                uploads.size() / minutes,
                only(requests, Set.of("DELETE")).size() / minutes,
                kilobytes(uploads),
                kilobytes(requests) - kilobytes(uploads));
    }

    private static List<BucketRequest> only(List<BucketRequest> requests, Set<String> operations) {
        return requests.stream()
                .filter(request -> operations.contains(request.operation()))
                .toList();
    }

    private double kilobytes(List<BucketRequest> requests) {
        return requests.stream().mapToLong(BucketRequest::bytes).sum() / 1e3 / minutes;
    }
}
