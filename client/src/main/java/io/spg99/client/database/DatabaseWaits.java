package io.spg99.client.database;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;

/**
 * The conditions that {@code --wait} waits for. A state can come and go between two polls, so each condition also
 * recognizes what follows its event. The number of the generation only rises, with each start of a writer.
 */
public final class DatabaseWaits {

    /** The server tells its time in whole seconds. */
    private static final Duration CLOCK_ERROR = Duration.ofSeconds(1);

    private DatabaseWaits() {}

    /** @param accepted the server's answer to the request, as in the other methods */
    public static Predicate<Json> stop(Call call, Json accepted) {
        // A handoff whose old writer is stopping starts the new one before it obeys the stop.
        double last =
                accepted.number("generation") + (accepted.text("scale_state").equals("STOPPING_OLD") ? 1 : 0);
        return database -> {
            if (database.number("generation") > last) {
                call.say(
                        "%s was stopped, and a client or a job has woken it again. 'spg99 clients %1$s' lists its clients."
                                .formatted(call.database()));
                return true;
            }
            return isAsleep(database) || database.text("state").equals("error");
        };
    }

    public static Predicate<Json> start(Call call, Json accepted) {
        boolean hadWriter = isAwake(accepted) || accepted.text("state").equals("booting");
        return database -> {
            boolean hasStarted = hadWriter || database.number("generation") > accepted.number("generation");
            if (!hasStarted || !database.text("state").equals("stopped") || database.isTrue("restoring")) {
                return isAwake(database);
            }
            // A start that a full cluster refuses leaves the database asleep, and not in the state 'error'.
            if (!isAwake(accepted) && !database.isNull("last_error")) {
                throw Failure.failed("%s did not start: %s".formatted(call.database(), database.text("last_error")));
            }
            if (database.number("target_scale") > 0) {
                return false;
            }
            call.say("%s was started, and has been stopped again.".formatted(call.database()));
            return true;
        };
    }

    /** Another user or the autoscaler can choose a further size during the wait. */
    public static Predicate<Json> size(Call call, String size) {
        long began = System.nanoTime();
        return database -> {
            String target = database.text("target_profile");
            if (target.equals(size) || database.isNull("target_profile")) {
                return hasSize(database, size);
            }
            String outcome = database.text("current_profile").equals(size) ? "succeeded" : outcome(call, size, began);
            if (outcome.equals("succeeded")) {
                call.say("%s got the size %s, and %s has been chosen since.".formatted(call.database(), size, target));
                return true;
            }
            if (outcome.equals("running")) {
                return false;
            }
            throw Failure.failed("%s was not seen at the size %s, because %s has been chosen since"
                    .formatted(call.database(), size, target));
        };
    }

    public static boolean hasSize(Json database, String size) {
        return database.text("current_profile").equals(size)
                && List.of("STEADY", "COOLDOWN").contains(database.text("scale_state"));
    }

    /**
     * Returns the state of the change to this size, or an empty text without a record. The answer to the request names
     * none, because the change begins later.
     *
     * @param began the {@link System#nanoTime} of that answer
     */
    private static String outcome(Call call, String size, long began) {
        String path = Api.query("/v2/operations", "database", call.database().toString(), "kind", "resize");
        List<Json> newestFirst =
                call.api().getIfAllowed(path).map(page -> page.items("items")).orElse(List.of());
        Instant asked = call.api().now().minusNanos(System.nanoTime() - began).minus(CLOCK_ERROR);
        return newestFirst.stream()
                .filter(change -> change.text("target").equals(size))
                .filter(change -> change.isNull("ended_at")
                        || Instant.parse(change.text("ended_at")).isAfter(asked))
                .map(change -> change.text("state"))
                .findFirst()
                .orElse("");
    }

    private static boolean isAwake(Json database) {
        return is(database, "ready", 1);
    }

    private static boolean isAsleep(Json database) {
        return is(database, "stopped", 0);
    }

    /** The state stays creating during an import. */
    private static boolean is(Json database, String state, int writers) {
        return database.isNull("import")
                ? database.text("state").equals(state)
                : database.number("current_scale") == writers;
    }

    public static boolean isCreated(Json database) {
        return !List.of("creating", "error", "deleting").contains(database.text("state"));
    }
}
