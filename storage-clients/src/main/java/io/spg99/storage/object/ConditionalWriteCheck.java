package io.spg99.storage.object;

import io.spg99.base.thread.Parallel;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Finds out whether a server honours {@code If-None-Match}, by writing an object under {@code probe/} twice. A server that
 * takes it the second time would let one writer replace another's objects. Nothing is checked before {@link #require}.
 */
final class ConditionalWriteCheck {

    private static final Logger LOG = LoggerFactory.getLogger(ConditionalWriteCheck.class);

    /**
     * The pause between checks that fail although other puts succeed, as with credentials that exclude {@code probe/}.
     */
    private static final Duration CHECK_AGAIN = Duration.ofMinutes(1);

    /** The requests of a check. A put returns false if the server refuses it because the object is there. */
    interface Requests {
        boolean put(String key) throws IOException;

        boolean putInParts(String key) throws IOException;

        void delete(String key) throws IOException;
    }

    private enum Finding {
        NOT_REQUIRED,
        UNKNOWN,
        HONOURED,
        IGNORED
    }

    private final Requests requests;
    private final String bucket;
    private final boolean encrypts;
    private volatile Finding puts = Finding.NOT_REQUIRED;
    private volatile Finding parts = Finding.NOT_REQUIRED;
    private volatile long nextCheck = System.nanoTime();

    ConditionalWriteCheck(Requests requests, String bucket, boolean encrypts) {
        this.requests = requests;
        this.bucket = bucket;
        this.encrypts = encrypts;
    }

    /** @throws IOException if the server ignores the condition. If that stays unknown, later puts check it */
    void require() throws IOException {
        puts = Finding.UNKNOWN;
        parts = Finding.UNKNOWN;
        try {
            puts = check(requests::put);
        } catch (IOException e) {
            LOG.warn(
                    "object storage cannot be written to now, so it is not known whether it honours If-None-Match: bucket={} reason={}",
                    bucket,
                    e.getMessage());
        }
        refuseIfIgnored();
    }

    /** Makes a conditional put, unless the server ignores the condition. */
    boolean guard(Parallel.Task<Boolean> put) throws IOException {
        boolean checks = puts == Finding.UNKNOWN && System.nanoTime() - nextCheck >= 0;
        if (checks) {
            try {
                puts = check(requests::put);
            } catch (IOException e) {
                LOG.debug("it is still not known whether object storage honours If-None-Match", e);
            }
        }
        refuseIfIgnored();
        boolean written = put.call();
        if (checks) {
            nextCheck = System.nanoTime() + CHECK_AGAIN.toNanos();
        }
        return written;
    }

    /** Some servers honour the condition on a single put, and ignore it at the end of a multipart upload. */
    boolean allowsParts() {
        if (parts == Finding.UNKNOWN) {
            try {
                parts = check(requests::putInParts);
            } catch (IOException e) {
                LOG.debug("it is not known whether multipart uploads honour If-None-Match", e);
            }
            if (parts == Finding.IGNORED) {
                LOG.info(
                        "multipart uploads ignore If-None-Match, so each object goes in one request: bucket={}",
                        bucket);
            }
        }
        return parts == Finding.HONOURED || parts == Finding.NOT_REQUIRED;
    }

    private void refuseIfIgnored() throws IOException {
        if (puts == Finding.IGNORED) {
            throw new IOException("object storage replaces an object although it is told not to (If-None-Match: *): two"
                    + " writers could destroy each other's data there. Use a server that honours it: bucket=" + bucket);
        }
    }

    private Finding check(Parallel.Call<String, Boolean> second) throws IOException {
        String key = "probe/" + UUID.randomUUID();
        boolean written = false;
        try {
            requests.put(key);
            written = true;
            return second.apply(key) ? Finding.IGNORED : Finding.HONOURED;
        } catch (IOException e) {
            // A server without keys answers a request for encryption with the same status.
            if (e.getCause() instanceof S3Exception refused
                    && refused.statusCode() == S3ObjectStore.NOT_IMPLEMENTED
                    && (written || !encrypts)) {
                return Finding.IGNORED;
            }
            throw e;
        } finally {
            if (written) {
                delete(key);
            }
        }
    }

    private void delete(String key) {
        try {
            requests.delete(key);
        } catch (IOException e) {
            LOG.warn("an empty object of a check stays in object storage: reason={}", e.getMessage());
        }
    }
}
