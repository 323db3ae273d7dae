package io.spg99.client.command.history;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Watch;
import io.spg99.client.database.DatabaseWaits;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.HistoryRetention;
import io.spg99.settings.TemporaryName;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * A branch that one command needs for a while. If the command is killed, nothing renews its expiry, and it expires. The
 * server knows it by its name and its settings, and does not keep it as a deleted database.
 */
public final class TemporaryBranch {

    public static final Duration RENEWAL = Duration.ofMinutes(1);

    /** This lifetime outlasts several failed renewals. */
    private static final String LIFETIME = "10m";

    /** A branch lives this long if it is kept, or if the key cannot change settings. No work on it can take longer. */
    private static final String LIFETIME_WITHOUT_RENEWAL = "24h";

    /** Says what the API key may do besides creating and deleting a branch. */
    public record Rights(boolean renews) {

        /** @throws Failure that begins with {@code user}, if the key could not create and delete a branch */
        public static Rights require(Api api, String user) {
            Json key = api.get("/v2/keys/current");
            List<Json> permissions = key.items("permissions");
            if (!permissions.containsAll(List.of(Json.of("can_create_db"), Json.of("can_delete")))) {
                throw api.forbidden(user + " creates and deletes a temporary branch, so it needs an API key with"
                        + " can_create_db and can_delete");
            }
            return new Rights(permissions.contains(Json.of("can_scale")));
        }
    }

    private final Call call;
    private final DatabaseName name;
    private final Rights rights;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().factory());
    private boolean mayExist;
    private boolean lackedRoom;
    private boolean ended;

    /** Changes nothing yet. The word {@code purpose} becomes part of the name. */
    public TemporaryBranch(Call call, DatabaseName parent, String purpose, Rights rights) {
        this.call = call;
        this.rights = rights;
        this.name = new DatabaseName(
                parent.tenant(),
                TemporaryName.of(
                        parent.database(), purpose, ThreadLocalRandom.current().nextInt()));
    }

    public DatabaseName name() {
        return name;
    }

    /**
     * Returns the branch when it can be connected to.
     *
     * @param body the field {@code from}, and settings
     */
    public Json create(Json body, Duration renewal) {
        Json made = request(body, renewal);
        return DatabaseWaits.isCreated(made) ? made : Watch.database(call, name, made, DatabaseWaits::isCreated);
    }

    /** Synchronized, so that the deletion after Ctrl-C cannot overtake the request. */
    private synchronized Json request(Json body, Duration renewal) {
        if (ended) {
            throw Failure.failed("interrupted");
        }
        body.with("name", name.database()).with(HistoryRetention.FIELD, "0").with("expires_at", lifetime());
        mayExist = true;
        Api.Answer answer = call.api().send("POST", name.listPath(), body.line());
        if (!answer.good()) {
            mayExist = answer.status() >= HttpURLConnection.HTTP_INTERNAL_ERROR;
            lackedRoom = answer.isError("LimitExceeded");
            throw call.api().failure(name.listPath(), answer);
        }
        if (rights.renews()) {
            timer.scheduleWithFixedDelay(this::renew, renewal.toMillis(), renewal.toMillis(), TimeUnit.MILLISECONDS);
        }
        return Json.parse(answer.text());
    }

    /** Returns true if the creation has failed because of the plan, or of the limit for deleted databases. */
    public synchronized boolean lackedRoom() {
        return lackedRoom;
    }

    private String lifetime() {
        return rights.renews() ? LIFETIME : LIFETIME_WITHOUT_RENEWAL;
    }

    /** Synchronized, so that it cannot overwrite the last expiry. */
    private synchronized void renew() {
        try {
            if (!ended) {
                expireIn(LIFETIME);
            }
        } catch (Failure e) {
            call.say("Could not extend the life of the temporary branch %s: %s".formatted(name, e.getMessage()));
        }
    }

    private Json expireIn(String time) {
        return call.api().call("PATCH", name.path(), Json.object().with("expires_at", time));
    }

    /** Leaves the branch for a day, and returns it unless the server cannot be asked. */
    public synchronized Optional<Json> keep() {
        end();
        try {
            return Optional.of(
                    rights.renews()
                            ? expireIn(LIFETIME_WITHOUT_RENEWAL)
                            : call.api().get(name.path()));
        } catch (Failure e) {
            call.say("The temporary branch %s expires within %s: %s".formatted(name, lifetime(), e.getMessage()));
            return Optional.empty();
        }
    }

    public synchronized void delete() {
        if (end()) {
            sendDeletion();
        }
    }

    /** Stops the renewals, and returns whether a branch may be left to remove. */
    private boolean end() {
        boolean left = mayExist && !ended;
        ended = true;
        timer.shutdown();
        return left;
    }

    private void sendDeletion() {
        try {
            String path = Api.query(name.path(), "force", "true");
            Api.Answer answer = call.api().send("DELETE", path, "");
            if (!answer.good() && answer.status() != HttpURLConnection.HTTP_NOT_FOUND) {
                throw call.api().failure(name.path(), answer);
            }
        } catch (Failure e) {
            call.say("Could not delete the temporary branch %s, which expires within %s: %s"
                    .formatted(name, lifetime(), e.getMessage()));
        }
    }
}
