package io.spg99.client.each;

import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.List;
import java.util.Locale;

/**
 * What has happened to one database in one stage of {@code spg99 each}.
 *
 * @param details the further fields of its line in the state file and of its JSON output
 */
record EachResult(Selected database, Status status, Json details) {

    /** Marks a failure that the API key has caused. */
    private static final String NOT_ALLOWED = "not_allowed";

    enum Status {
        SUCCEEDED("succeeded"),
        FAILED("failed"),
        /** The run has succeeded, but the check of this canary has not. */
        UNCHECKED("without a passed check"),
        /** The run has begun, and its end is not known. */
        UNKNOWN("with an unknown outcome"),
        DELETED("deleted meanwhile"),
        /** The pattern matches its name, but leaves such databases out. */
        SKIPPED("skipped"),
        NOT_RUN("not run");

        /** What follows a number in the summary. */
        final String words;

        Status(String words) {
            this.words = words;
        }

        String field() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static EachResult of(Selected database, Status status) {
        return new EachResult(database, status, Json.object());
    }

    static EachResult failed(Selected database, String error) {
        return of(database, Status.FAILED).with("error", Cells.message(error));
    }

    /**
     * Returns the failure of the whole command. Its exit code blames the API key if nothing else has failed this time.
     */
    static Failure failure(List<EachResult> results, String message) {
        List<EachResult> failed = results.stream()
                .filter(result -> result.hasFailed() && !result.details.isTrue(EachReport.EARLIER))
                .toList();
        return !failed.isEmpty() && failed.stream().allMatch(result -> result.details.isTrue(NOT_ALLOWED))
                ? Failure.notAllowed(message)
                : Failure.failed(message);
    }

    /** Returns a copy that has failed for this cause. */
    EachResult failedBy(Failure cause) {
        EachResult failed = ended(Status.FAILED, String.valueOf(cause.getMessage()));
        return cause.exitCode() == Failure.NOT_ALLOWED ? failed.with(NOT_ALLOWED, true) : failed;
    }

    /** Returns a copy with this field. */
    EachResult with(String field, Object value) {
        Json more = Json.object();
        details.fields().forEach(more::with);
        return new EachResult(database, status, more.with(field, value));
    }

    EachResult without(String field) {
        EachResult copy = with(field, "");
        copy.details.remove(List.of(field));
        return copy;
    }

    /** Returns a copy with another status, and with an error unless that is empty. */
    EachResult ended(Status end, String error) {
        EachResult copy = new EachResult(database, end, details).with("error", Cells.message(error));
        return error.isEmpty() ? copy.without("error") : copy;
    }

    /** Returns a copy with the time since {@code began}, which is a {@link System#nanoTime}. */
    EachResult timedFrom(long began) {
        return with("seconds", Math.round((System.nanoTime() - began) / 1e7) / 100.0);
    }

    /** Whether nothing is left to do for the database. */
    boolean isDone() {
        return status == Status.SUCCEEDED || status == Status.DELETED || status == Status.SKIPPED;
    }

    /** Whether the run itself has succeeded, whatever its check says. */
    boolean isApplied() {
        return status == Status.SUCCEEDED || status == Status.UNCHECKED;
    }

    boolean hasFailed() {
        return !isDone() && status != Status.NOT_RUN;
    }

    Json json() {
        Json json = Json.object()
                .with("id", database.id())
                .with("database", database.name().toString())
                .with("status", status.field());
        details.fields().forEach(json::with);
        return json;
    }
}
