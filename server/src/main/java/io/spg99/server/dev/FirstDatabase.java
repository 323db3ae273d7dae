package io.spg99.server.dev;

import io.spg99.base.input.UserError;
import io.spg99.catalog.secret.Credentials;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.server.directory.NodeDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the first start of {@code dev} creates in the tenant {@code demo}.
 *
 * @param login      empty for a generated one
 * @param init       a program that fills the database before clients can connect
 */
public record FirstDatabase(String name, Optional<Credentials> login, Optional<Path> init) {

    /** PostgreSQL or the platform reserves these role names. */
    private static final Pattern RESERVED = Pattern.compile("pg_.*|spg99.*|public|none");

    public static FirstDatabase demo(Optional<Path> init) {
        return new FirstDatabase(NodeDirectory.DEFAULT_DEMO_NAME, Optional.empty(), init);
    }

    /**
     * Reads the variables of the {@code postgres} image. Without any of them, the result is the demo database.
     *
     * @throws UserError if a value cannot be used
     */
    public static FirstDatabase of(Map<String, String> environment, Optional<Path> init) {
        Function<String, Optional<String>> variable =
                name -> Optional.ofNullable(environment.get("POSTGRES_" + name)).filter(value -> !value.isEmpty());
        if (Stream.of("USER", "PASSWORD", "DB", "HOST_AUTH_METHOD")
                .map(variable)
                .allMatch(Optional::isEmpty)) {
            return demo(init);
        }
        String user = variable.apply("USER").orElse("postgres");
        String database = variable.apply("DB").orElse(user);
        String password = variable.apply("PASSWORD")
                .orElseThrow(
                        () -> new UserError(
                                "POSTGRES_PASSWORD is not set: SPG99 needs a password for every login, also with POSTGRES_HOST_AUTH_METHOD"));
        requireName("POSTGRES_USER", user);
        requireName("POSTGRES_DB", database);
        if (RESERVED.matcher(user).matches()) {
            throw new UserError("POSTGRES_USER must not be public or none, or begin with pg_ or spg99");
        }
        if (database.equals(TenantDirectory.CONSOLE)) {
            throw new UserError("POSTGRES_DB must not be %s, which is the Gateway's admin console".formatted(database));
        }
        if (!password.matches("[ -~]+")) {
            throw new UserError("POSTGRES_PASSWORD must have only printable ASCII characters");
        }
        return new FirstDatabase(database, Optional.of(new Credentials(user, password)), init);
    }

    private static void requireName(String variable, String name) {
        if (!ObjectName.isValid(name)) {
            throw new UserError("%s is not a valid name: %s".formatted(variable, ObjectName.RULE));
        }
    }

    /** Whether a client may know the login before the database is complete, or could find it partly filled. */
    boolean needsHiding() {
        return login.isPresent() || init.isPresent();
    }

    /**
     * Runs the program of {@link #init}, with the login in the variables of libpq, and the API in those of {@code
     * spg99}.
     *
     * @throws UserError if the program fails
     */
    void fill(Credentials owner, int port, String apiUrl, String apiKey) throws IOException {
        if (init.isEmpty()) {
            return;
        }
        ProcessBuilder program = new ProcessBuilder(init.get().toAbsolutePath().toString()).inheritIO();
        program.environment()
                .putAll(Map.of(
                        "PGHOST",
                        "127.0.0.1",
                        "PGPORT",
                        Integer.toString(port),
                        "PGUSER",
                        owner.pgUser(),
                        "PGPASSWORD",
                        owner.password(),
                        "PGDATABASE",
                        name,
                        "SPG99_URL",
                        apiUrl,
                        "SPG99_TOKEN",
                        apiKey));
        int code = program.start().onExit().join().exitValue();
        if (code != 0) {
            throw new UserError("%s has failed with exit code %d. The next start begins again with empty data"
                    .formatted(init.get(), code));
        }
    }
}
