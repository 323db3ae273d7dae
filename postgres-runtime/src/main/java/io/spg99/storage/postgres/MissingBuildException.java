package io.spg99.storage.postgres;

import java.io.IOException;

/** This machine lacks the PostgreSQL build that a timeline runs on. The message is for users. */
public final class MissingBuildException extends IOException {

    public MissingBuildException(String build) {
        super(cause(build)
                + ": the operator must run 'spg99 postgres add' on each node with the role compute or pageserver");
    }

    /** Returns the words with which the message begins. */
    public static String cause(String build) {
        return "the PostgreSQL build " + build + " is not installed";
    }
}
