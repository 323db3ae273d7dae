package io.spg99.lifecycle.view;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.base.message.MessageBounds;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.Upgraded;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The record of one long operation, as {@code GET /v2/operations} shows it. {@link Operation} is the event of a request.
 *
 * @param database the name that the database had when the operation began
 * @param target what else it is about: a source, a build, a group, a size, a restore point, a table or a node;
 *     {@code undo} for a restore that undoes another one
 * @param progress what a running operation is doing, or waiting for
 * @param error why it has failed or was cancelled
 * @param losses what it has taken from the database or, while it runs, is about to take
 * @param upgrade present once an upgrade has replaced the timeline
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record LongOperation(
        String id,
        Kind kind,
        State state,
        Optional<String> tenant,
        Optional<String> database,
        Optional<String> databaseId,
        Optional<String> target,
        Optional<String> progress,
        Optional<String> error,
        List<Loss> losses,
        Instant startedAt,
        Optional<Instant> endedAt,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Upgraded> upgrade) {

    /** The error of an operation that the deletion of its database has cancelled. */
    public static final String DELETED = "the database was deleted";

    /** The words are stored and are part of the API: do not rename them. */
    public enum Kind {
        BRANCH,
        RESTORE,
        RESET,
        BUILD_CHANGE,
        MOVE,
        RECOVERY,
        RESTORE_POINT,
        RESIZE,
        /** This is a handoff to another node. */
        NODE_MOVE,
        /** This is a handoff for a setting that needs a new server. */
        RECONFIGURATION,
        TABLE_RESTORE,
        IMPORT,
        VERIFY,
        REPAIR,
        GROUP_DRAIN,
        GROUP_RECOVERY,
        NODE_DRAIN,
        UPGRADE;

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public enum State {
        RUNNING,
        SUCCEEDED,
        FAILED,
        CANCELLED;

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public LongOperation {
        losses = List.copyOf(losses);
        progress = progress.map(MessageBounds::text);
        error = error.map(MessageBounds::text);
    }

    /** Returns a running operation of a database. */
    public static LongOperation of(String id, Kind kind, DatabaseSpec database, Optional<String> target, Instant at) {
        return new LongOperation(
                id,
                kind,
                State.RUNNING,
                Optional.of(database.tenant()),
                Optional.of(database.name()),
                Optional.of(database.databaseId()),
                target,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                at,
                Optional.empty(),
                Optional.empty());
    }

    public LongOperation withProgress(Optional<String> now) {
        return new LongOperation(
                id, kind, state, tenant, database, databaseId, target, now, error, losses, startedAt, endedAt, upgrade);
    }

    public LongOperation withLosses(List<Loss> known) {
        return new LongOperation(
                id,
                kind,
                state,
                tenant,
                database,
                databaseId,
                target,
                progress,
                error,
                known,
                startedAt,
                endedAt,
                upgrade);
    }

    public LongOperation withUpgrade(Optional<Upgraded> result) {
        return new LongOperation(
                id,
                kind,
                state,
                tenant,
                database,
                databaseId,
                target,
                progress,
                error,
                losses,
                startedAt,
                endedAt,
                result);
    }

    /** An operation that has not succeeded has lost nothing. */
    public LongOperation ended(State how, Optional<String> why, Instant at) {
        return new LongOperation(
                id,
                kind,
                how,
                tenant,
                database,
                databaseId,
                target,
                Optional.empty(),
                why,
                how == State.SUCCEEDED ? losses : List.of(),
                startedAt,
                Optional.of(at),
                upgrade);
    }
}
