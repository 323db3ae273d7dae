package io.spg99.client.command.connect;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import io.spg99.client.postgres.TransferFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * An API key that gets temporary logins in place of stored passwords. Their sessions end with it, also during a long
 * command.
 *
 * @param sql its SQL access
 */
public record LimitedKey(Api api, String sql, Optional<Instant> expiresAt) {

    /** The server tells its time only in whole seconds. */
    private static final Duration CLOCK_ERROR = Duration.ofSeconds(2);

    public interface Transfer {
        void run() throws IOException;
    }

    /** Returns empty for a key without limits, and for one that sees stored passwords. */
    public static Optional<LimitedKey> of(Api api) {
        return Optional.of(api.get("/v2/keys/current"))
                .filter(key -> !key.isNull("sql"))
                .filter(key -> !(key.isTrue("lasting") && key.text("sql").equals("owner")))
                .map(key -> new LimitedKey(
                        api,
                        key.text("sql"),
                        key.isNull("expires_at")
                                ? Optional.empty()
                                : Optional.of(Instant.parse(key.text("expires_at")))));
    }

    /**
     * Runs an import or an export, which needs the owner's SQL. If the key's expiry ends it, the failure says so.
     *
     * @param name "import" or "export"
     */
    public static void transfer(Call call, String name, Transfer transfer) throws IOException {
        Optional<LimitedKey> limited = of(call.api());
        limited.ifPresent(key -> key.announce(call, name));
        try {
            transfer.run();
        } catch (Failure | TransferFailure e) {
            if (limited.filter(key -> key.endsWithin(CLOCK_ERROR)).isEmpty()) {
                throw e;
            }
            throw Failure.notAllowed("the API key expired at %s, which ended the %s: repeat it with a key that lasts"
                            .formatted(limited.get().expiresAt().orElseThrow(), name)
                    + " longer");
        }
    }

    private void announce(Call call, String name) {
        requireOwner("an " + name);
        expiresAt.ifPresent(end -> call.say("The %s must end before the API key expires at %s.".formatted(name, end)));
    }

    public void requireOwner(String subject) {
        if (!sql.equals("owner")) {
            throw api.forbidden("%s needs the SQL access owner, but this API key has %s".formatted(subject, sql));
        }
    }

    public boolean endsWithin(Duration time) {
        return expiresAt.filter(end -> !end.isAfter(api.now().plus(time))).isPresent();
    }
}
