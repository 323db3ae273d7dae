package io.spg99.client;

import io.spg99.client.EachResult.Status;
import java.net.HttpURLConnection;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Keeps a restore point of a template while that is migrated. The server makes new branches from this point, so a
 * customer who signs up meanwhile inherits neither half of the change nor the tool's lock.
 */
record EachTemplates(Call call, EachAccess access) {

    /** The server knows this name. */
    private static final String POINT = "spg99_each";

    /** The point outlasts a command that is killed, because the tool's lock does too. */
    private static final String LIFETIME = "24h";

    /** @throws Failure before the run, if the point cannot be created */
    EachResult shielding(DatabaseName name, Supplier<EachResult> run) {
        boolean isNew = access.patiently(() -> create(name));
        boolean keeps = !isNew;
        try {
            awaitReady(name);
            EachResult result = run.get();
            // An earlier run's point stays until a run succeeds, because that run's lock makes the later ones fail.
            keeps = result.status() == Status.UNKNOWN || (!isNew && result.status() != Status.SUCCEEDED);
            return keeps ? result.with(EachReport.POINT_NOTE, note(name)) : result;
        } finally {
            if (!keeps) {
                delete(name);
            }
        }
    }

    private String note(DatabaseName name) {
        return "For up to a day, new branches get its state from before the run. '%s' ends that."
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

    private void delete(DatabaseName name) {
        try {
            // A server of an older release has only the second route, which needs can_delete.
            access.patiently(() -> deletes(name.path() + "/migration-point") || deletes(path(name)));
        } catch (Failure e) {
            call.say("Could not delete the restore point %s of %s: %s. %s"
                    .formatted(POINT, name, e.getMessage(), note(name)));
        }
    }

    private boolean deletes(String path) {
        Api.Answer answer = call.api().send("DELETE", path, "");
        if (!answer.good() && answer.status() != HttpURLConnection.HTTP_NOT_FOUND) {
            throw call.api().failure(path, answer);
        }
        return answer.good();
    }
}
