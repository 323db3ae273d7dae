package io.spg99.control.job;

/** A job has failed for a reason that its user is told. */
public final class JobFailure extends RuntimeException {

    public JobFailure(String message) {
        super(message);
    }
}
