package io.spg99.client;

import io.spg99.client.transfer.AtExit;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The temporary branch that an export reads. It is deleted when the command ends, also by Ctrl-C. If the command is
 * killed, the branch expires, because nothing renews its expiry any more.
 */
final class ExportBranch implements AutoCloseable {

    static final Duration RENEWAL = Duration.ofMinutes(1);

    /** Outlasts several renewals that fail. */
    private static final String LIFETIME = "10m";

    /** For a key that cannot change settings. It is also the longest that such an export can take. */
    private static final String LIFETIME_WITHOUT_RENEWAL = "24h";

    /** Leaves room for the suffix in a name of 63 characters. */
    private static final int PREFIX_LENGTH = 40;

    private final Call call;
    private final DatabaseName parent;
    private final DatabaseName name;
    private final boolean renewable;
    private final AtExit atExit;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().factory());
    private boolean mayExist;
    private boolean ended;

    /** Changes nothing yet, but fails if the key could not create and delete a branch. */
    ExportBranch(Call call) {
        this.call = call;
        this.parent = call.database();
        String prefix =
                parent.database().substring(0, Math.min(parent.database().length(), PREFIX_LENGTH));
        String suffix = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
        this.name = new DatabaseName(parent.tenant(), prefix + "_export_" + suffix);
        List<Json> permissions = call.api().get("/v2/keys/current").items("permissions");
        if (!permissions.containsAll(List.of(Json.of("can_create_db"), Json.of("can_delete")))) {
            throw call.api()
                    .forbidden("an export creates and deletes a temporary branch, so it needs an API key with"
                            + " can_create_db and can_delete");
        }
        this.renewable = permissions.contains(Json.of("can_scale"));
        this.atExit = new AtExit(this::delete);
    }

    DatabaseName name() {
        return name;
    }

    /** Returns the branch when it can be connected to. */
    Json create(Moment moment, Duration renewal) {
        Json made = request(moment);
        if (renewable) {
            timer.scheduleWithFixedDelay(this::renew, renewal.toMillis(), renewal.toMillis(), TimeUnit.MILLISECONDS);
        }
        return BranchCommands.isCreated(made) ? made : Watch.database(call, name, made, BranchCommands::isCreated);
    }

    /** Synchronized, so that the deletion after Ctrl-C cannot overtake the request. */
    private synchronized Json request(Moment moment) {
        if (ended) {
            throw Failure.failed("interrupted");
        }
        Json body = SettingOptions.read(call)
                .with("name", name.database())
                .with("from", BranchCommands.from(call, parent, moment))
                .with("pool_mode", "session")
                .with(HistoryRetention.FIELD, "0")
                .with("expires_at", renewable ? LIFETIME : LIFETIME_WITHOUT_RENEWAL);
        mayExist = true;
        Api.Answer answer = call.api().send("POST", name.listPath(), body.line());
        if (answer.good()) {
            return Json.parse(answer.text());
        }
        mayExist = answer.status() >= HttpURLConnection.HTTP_INTERNAL_ERROR;
        Failure refused = call.api().failure(name.listPath(), answer);
        throw answer.isError("LimitExceeded")
                ? refused.with("an export needs room for one temporary branch; 'spg99 pg_dump %s' needs none"
                        .formatted(parent))
                : refused;
    }

    private void renew() {
        try {
            call.api().call("PATCH", name.path(), Json.object().with("expires_at", LIFETIME));
        } catch (Failure e) {
            if (!timer.isShutdown()) {
                call.say("Could not extend the life of the temporary branch %s: %s".formatted(name, e.getMessage()));
            }
        }
    }

    private synchronized void delete() {
        if (ended) {
            return;
        }
        ended = true;
        timer.shutdown();
        try {
            if (mayExist) {
                Api.Answer answer = call.api().send("DELETE", Api.query(name.path(), "force", "true"), "");
                if (!answer.good() && answer.status() != HttpURLConnection.HTTP_NOT_FOUND) {
                    throw call.api().failure(name.path(), answer);
                }
            }
        } catch (Failure e) {
            call.say("Could not delete the temporary branch %s, which expires within %s: %s"
                    .formatted(name, renewable ? LIFETIME : LIFETIME_WITHOUT_RENEWAL, e.getMessage()));
        }
    }

    @Override
    public void close() {
        delete();
        atExit.close();
    }
}
