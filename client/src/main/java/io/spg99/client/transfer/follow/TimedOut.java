package io.spg99.client.transfer.follow;

/** A cutover has reached its time limit. It has changed nothing, and the database goes on following. */
public final class TimedOut extends RuntimeException {

    TimedOut(String message) {
        super(message);
    }
}
