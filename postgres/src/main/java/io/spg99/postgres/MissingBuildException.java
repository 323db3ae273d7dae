package io.spg99.postgres;

import java.io.IOException;
import java.util.Optional;

/** This machine lacks the PostgreSQL build that a timeline runs on. The message is for users. */
public final class MissingBuildException extends IOException {

    private final String build;

    public MissingBuildException(String build) {
        super(cause(build) + ": the operator must run '" + command(build)
                + "' on each node with the role compute or pageserver");
        this.build = build;
    }

    /** Returns the command that adds a build of the same major version. */
    public static String command(String build) {
        return "spg99 postgres add"
                + PostgresMajor.ofBuild(build)
                        .filter(major -> major != PostgresMajor.BUNDLED)
                        .map(major -> " --version " + major)
                        .orElse("");
    }

    /** Returns the words with which the message begins. */
    public static String cause(String build) {
        return "the PostgreSQL build " + build + " is not installed";
    }

    /** Returns the build whose absence has caused a failure, directly or not. */
    public static Optional<String> behind(Throwable failure) {
        return failure instanceof MissingBuildException missing
                ? Optional.of(missing.build)
                : Optional.ofNullable(failure.getCause()).flatMap(MissingBuildException::behind);
    }
}
