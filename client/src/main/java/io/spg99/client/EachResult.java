package io.spg99.client;

import io.spg99.client.EachSelection.Selected;
import java.util.Locale;

/**
 * What has happened to one database in one stage of {@code spg99 each}.
 *
 * @param details the further fields of its line in the state file and of its JSON output
 */
record EachResult(Selected database, Status status, Json details) {

    enum Status {
        SUCCEEDED("succeeded"),
        FAILED("failed"),
        /** The run has succeeded, but the check of this canary has not. */
        UNCHECKED("without a passed check"),
        /** The run has begun, and its end is not known. */
        UNKNOWN("with an unknown outcome"),
        DELETED("deleted meanwhile"),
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

    /** Returns a copy with this field. */
    EachResult with(String field, Object value) {
        Json more = Json.object();
        details.fields().forEach(more::with);
        return new EachResult(database, status, more.with(field, value));
    }

    /** Returns a copy with another status, and with an error unless that is empty. */
    EachResult ended(Status end, String error) {
        EachResult copy = new EachResult(database, end, details).with("error", Cells.message(error));
        if (error.isEmpty()) {
            copy.details.fields().remove("error");
        }
        return copy;
    }

    /** Returns a copy with the time since {@code began}, which is a {@link System#nanoTime}. */
    EachResult timedFrom(long began) {
        return with("seconds", Math.round((System.nanoTime() - began) / 1e7) / 100.0);
    }

    /** Whether nothing is left to do for the database. */
    boolean isDone() {
        return status == Status.SUCCEEDED || status == Status.DELETED;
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
