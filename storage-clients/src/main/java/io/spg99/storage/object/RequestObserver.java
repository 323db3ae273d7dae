package io.spg99.storage.object;

import java.time.Duration;

/** An observer of each HTTP request to a bucket, including retries. Any thread may call it, and it must not block. */
@FunctionalInterface
public interface RequestObserver {

    RequestObserver NONE = (operation, outcome, bytes, latency) -> {};

    /** What a request does. All requests of a multipart upload are puts, except its abort, which is a delete. */
    enum Operation {
        GET,
        PUT,
        LIST,
        HEAD,
        DELETE
    }

    /** How a request ended. */
    enum Outcome {
        OK,
        /** The object, or the range of it, does not exist. */
        NOT_FOUND,
        /** A put found the name taken, or met another writer. */
        CONFLICT,
        /** Any other status, or no response. */
        ERROR
    }

    /**
     * @param bytes   the declared length of the body that a successful put sent, or another successful request received
     * @param latency until the response began
     */
    void ended(Operation operation, Outcome outcome, long bytes, Duration latency);

    /** Returns an observer that tells both. */
    default RequestObserver and(RequestObserver other) {
        return (operation, outcome, bytes, latency) -> {
            ended(operation, outcome, bytes, latency);
            other.ended(operation, outcome, bytes, latency);
        };
    }
}
