package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Watch;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Json;
import java.net.HttpURLConnection;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Records in which history of a database a program has run, and tells whether the database still has that history. */
final class EachHistory {

    private static final String TIMELINE = "timeline_id";
    private static final String GENERATION = "generation";
    private static final String RECOVERIES = "recoveries";

    private final Call call;
    private final EachAccess access;

    private Optional<Json> recoveries = Optional.empty();

    EachHistory(Call call, EachAccess access) {
        this.call = call;
        this.access = access;
    }

    /** Returns how often the platform was recovered, or null in JSON's sense from a server before 0.7.0. */
    private synchronized Json recoveries() {
        if (recoveries.isEmpty()) {
            recoveries = Optional.of(access.patiently(() -> call.api().get("/v2/database-settings"))
                    .get(RECOVERIES));
        }
        return recoveries.get();
    }

    /** The time of a database's clock before a run, and the database as it is then. */
    record Start(Instant at, Selected database) {}

    /** Wakes the database, and waits for the end of a restore, because that would discard the commits of a run. */
    Start start(DatabaseName name) {
        Instant at = access.now(name);
        Supplier<Json> look = () -> access.patiently(() -> call.api().get(name.path()));
        Selected awake = Selected.of(look.get());
        if (!awake.restoring()) {
            return new Start(at, awake);
        }
        Watch.until(
                call,
                name.toString(),
                Json.NULL,
                () -> Optional.of(look.get()),
                now -> !now.orElseThrow().isTrue("restoring"));
        return start(name);
    }

    /** Returns a copy of the result that names the history which its database has {@code now}. */
    EachResult mark(EachResult result, Selected now) {
        return result.with(TIMELINE, now.timelineId())
                .with(GENERATION, now.generation())
                .with(RECOVERIES, recoveries());
    }

    /**
     * Whether the database still has the history of a recorded run. After a recovery, a list shows the old timeline of
     * each database that nobody has used since. A list can also lag behind a wake. So the database's own answer decides
     * where the list cannot.
     */
    boolean isIntact(EachResult recorded) {
        Json run = recorded.details();
        if (!run.has(TIMELINE)) {
            return true;
        }
        Selected listed = recorded.database();
        Json then = run.isNull(RECOVERIES) ? Json.of(0) : run.get(RECOVERIES);
        boolean wasRecovered = !run.isNull(RECOVERIES)
                && !recoveries().isNull()
                && !recoveries().equals(then);
        if (wasRecovered || !hasTimeline(listed, run)) {
            return false;
        }
        if (recoveries().equals(then) && hasGeneration(listed, run)) {
            return true;
        }
        Selected now = access.find(listed).map(Selected::of).orElse(listed);
        return hasTimeline(now, run) && hasGeneration(now, run);
    }

    private static boolean hasTimeline(Selected database, Json run) {
        return !database.restoring()
                && (run.text(TIMELINE).isEmpty() || run.text(TIMELINE).equals(database.timelineId()));
    }

    /** The timeline is the same if the platform's files were put back, or one copy was recovered for a second time. */
    private static boolean hasGeneration(Selected database, Json run) {
        return database.generation() >= run.number(GENERATION);
    }

    /** Whether a branch still has what it has got from its parent at {@code branched_at}. */
    boolean continuesItsParent(Selected branch) {
        return !branch.restoring()
                && restores(branch).stream()
                        .filter(entry -> List.of("restore", "reset").contains(entry.text("kind")))
                        .limit(1)
                        .allMatch(newest -> newest.text("kind").equals("reset")
                                && Selected.time(newest.get("to_time")).equals(branch.branchedAt()));
    }

    /** A branch that is being created or deleted has no history to show. */
    private List<Json> restores(Selected branch) {
        String path = branch.path() + "/history?limit=1";
        return access.patiently(() -> {
            Api.Answer answer = call.api().send("GET", path, "");
            if (answer.good() || answer.status() == HttpURLConnection.HTTP_CONFLICT || answer.isError("NotFound")) {
                return answer.json().items("restores");
            }
            throw call.api().failure(path, answer);
        });
    }
}
