package io.spg99.harness;

import java.util.Comparator;
import java.util.List;

/**
 * One request that passed a {@link BucketProxy}. Times are those of {@link System#nanoTime}.
 *
 * @param operation the HTTP method, or {@code LIST}
 * @param target    the path and the query
 * @param ended     when the last byte of the answer so far was passed on; {@link #UNANSWERED} before the first one
 * @param bytes     the size of the request and of the answer so far
 */
public record BucketRequest(String operation, String target, long began, long ended, long bytes) {

    static final long UNANSWERED = Long.MAX_VALUE;

    public boolean isRead() {
        return List.of("GET", "HEAD", "LIST").contains(operation);
    }

    public boolean isAnswered() {
        return ended != UNANSWERED;
    }

    /**
     * The length of the longest chain of requests in which each began after the previous one had ended, and the last
     * one ended by {@code deadline}. A client that had its result then cannot have waited for more round trips.
     */
    public static int inSequence(List<BucketRequest> requests, long deadline) {
        List<BucketRequest> byEnd = requests.stream()
                .filter(request -> request.ended <= deadline)
                .sorted(Comparator.comparingLong(BucketRequest::ended))
                .toList();
        int length = 0;
        long free = Long.MIN_VALUE;
        for (BucketRequest request : byEnd) {
            if (request.began >= free) {
                length++;
                free = request.ended;
            }
        }
        return length;
    }

    /** One line, with times in milliseconds after {@code origin}. */
    public String describe(long origin) {
        return "%8.1f %8s %-6s %9d B  %s"
                .formatted(
                        (began - origin) / 1e6,
                        isAnswered() ? "%.1f".formatted((ended - origin) / 1e6) : "-",
                        operation,
                        bytes,
                        target);
    }
}
