package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Watch;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Keeps a restore point of a template while that is migrated. New branches wait until the point is gone, so a
 * customer who signs up meanwhile inherits neither half of the change nor the tool's lock.
 */
record EachTemplates(Call call, EachAccess access) {

    /** The server knows this name. */
    private static final String POINT = "spg99_each";

    /** The point outlasts a command that is killed, because the tool's lock does too. */
    private static final String LIFETIME = "24h";

    /**
     * @param begins gets the result with which the run begins
     * @param run is given what it must call in place of {@code begins}
     * @return a result with {@link EachReport#POINT_NOTE} if the point stays
     * @throws Failure before the run, if the point cannot be created
     */
    EachResult shielding(
            DatabaseName name, Consumer<EachResult> begins, Function<Consumer<EachResult>, EachResult> run) {
        boolean isNew = access.patiently(() -> create(name));
        EachResult result;
        try {
            awaitReady(name);
            // After a killed command, only this line of the state file tells of the point.
            result = run.apply(begun -> begins.accept(begun.with(EachReport.POINT_NOTE, note(name))));
        } catch (RuntimeException e) {
            if (isNew && !delete(name)) {
                call.say(note(name));
            }
            throw e;
        }
        // An earlier run's point stays until a run succeeds, because that run's lock makes the later ones fail.
        boolean keeps = result.status() == Status.UNKNOWN || (!isNew && result.status() != Status.SUCCEEDED);
        return keeps || !delete(name) ? result.with(EachReport.POINT_NOTE, note(name)) : result;
    }

    /** Drops the note of an earlier command if new branches no longer wait for its point. */
    EachResult reconcile(EachResult recorded, boolean hasSameTimeline) {
        if (!recorded.details().has(EachReport.POINT_NOTE)) {
            return recorded;
        }
        boolean isUsed = hasSameTimeline
                && access.patiently(() -> find(recorded.database().name())).isPresent();
        return isUsed ? recorded : recorded.without(EachReport.POINT_NOTE);
    }

    private String note(DatabaseName name) {
        return "For up to a day, new branches that name no moment can be refused. '%s' ends that."
                .formatted(EachReport.command(call, "point delete %s " + POINT, name));
    }

    /** Returns false if an earlier run has left its point. The server replaces one that a restore has outdated. */
    private boolean create(DatabaseName name) {
        try {
            call.api()
                    .post(
                            name.path() + "/restore-points",
                            Json.object().with("name", POINT).with("expires_at", LIFETIME));
            return true;
        } catch (Failure e) {
            if (e.isTemporary() || find(name).isEmpty()) {
                throw e;
            }
            return false;
        }
    }

    private void awaitReady(DatabaseName name) {
        Optional<Json> point = Watch.until(
                call,
                name.toString(),
                Json.NULL,
                () -> access.patiently(() -> find(name)),
                now -> now.map(found -> found.text("state").equals("ready")).orElse(true));
        if (point.isEmpty()) {
            throw Failure.failed(
                    "the restore point %s could not be created; the server's log has the cause".formatted(POINT));
        }
    }

    private Optional<Json> find(DatabaseName name) {
        return call.api().find(path(name));
    }

    private static String path(DatabaseName name) {
        return name.path() + Api.path("restore-points", POINT);
    }

    /** Returns false if new branches may still wait for the point. */
    private boolean delete(DatabaseName name) {
        String path = name.path() + "/migration-point";
        try {
            return access.patiently(() -> {
                Api.Answer answer = call.api().send("DELETE", path, "");
                if (!answer.good() && !answer.isError("NotFound")) {
                    throw call.api().failure(path, answer);
                }
                return true;
            });
        } catch (Failure e) {
            call.say("Could not delete the restore point %s of %s: %s.".formatted(POINT, name, e.getMessage()));
            return false;
        }
    }
}
