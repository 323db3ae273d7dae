package io.spg99.control.job;

/** The failure of a job, whose message goes to the user. */
public final class JobFailure extends RuntimeException {

    public JobFailure(String message) {
        super(message);
    }
}
