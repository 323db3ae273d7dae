package io.spg99.control.database;

import io.spg99.base.time.Durations;
import io.spg99.control.http.JsonBody;
import io.spg99.control.operation.ChangeRequest;
import io.spg99.control.operation.PostgresChoice;
import io.spg99.postgres.PostgresMajor;
import java.time.Duration;
import java.util.Optional;

/** Reads the fields that choose a version or a build of PostgreSQL, and that limit a change of it. */
record BuildFields(JsonBody body) {

    private static final Duration LONGEST_PAUSE = Duration.ofDays(1);

    Optional<PostgresMajor> postgresVersion() {
        return body.value(PostgresChoice.VERSION, PostgresChoice::parse, "must be " + PostgresMajor.alternatives());
    }

    Optional<Duration> maxPause() {
        return body.value(
                ChangeRequest.MAX_PAUSE,
                text -> Durations.parse(text)
                        .filter(limit -> limit.toSeconds() > 0 && limit.compareTo(LONGEST_PAUSE) <= 0),
                "must be a duration from 1s to 1d, such as 30s or 5m");
    }

    boolean dropsSlots() {
        return body.bool(ChangeRequest.DROP_SLOTS).orElse(false);
    }

    PostgresChoice postgres() {
        return new PostgresChoice(postgresVersion(), body.text(ChangeRequest.BUILD));
    }
}
