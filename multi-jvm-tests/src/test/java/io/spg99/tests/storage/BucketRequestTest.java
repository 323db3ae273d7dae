package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.harness.BucketRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@link FarBucketIT} would pass for any wake if round trips were counted too low. */
class BucketRequestTest {

    private static BucketRequest request(long began, long ended) {
        return new BucketRequest("GET", "/key", began, ended, 1);
    }

    @Test
    void overlappingRequestsAreOneRoundTrip() {
        assertEquals(1, BucketRequest.inSequence(List.of(request(0, 10), request(1, 11), request(9, 19)), 100));
    }

    @Test
    void aLongRequestDoesNotHideAChainOfShortOnes() {
        List<BucketRequest> requests = List.of(request(0, 50), request(1, 11), request(12, 22), request(23, 33));
        assertEquals(3, BucketRequest.inSequence(requests, 100));
        assertEquals(2, BucketRequest.inSequence(requests, 32), "the last one ends after the deadline");
    }
}
