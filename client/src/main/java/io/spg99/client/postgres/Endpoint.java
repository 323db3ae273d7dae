package io.spg99.client.postgres;

import io.spg99.base.text.Quoting;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.postgresql.Driver;

/** A database to connect to, with JDBC or with one of PostgreSQL's programs. It holds libpq's parameters. */
public final class Endpoint {

    /** The parameters that are used, with their variables. Others, such as Prisma's {@code schema}, are ignored. */
    private static final Map<String, String> VARIABLES = Map.ofEntries(
            Map.entry("host", "PGHOST"),
            Map.entry("hostaddr", "PGHOSTADDR"),
            Map.entry("port", "PGPORT"),
            Map.entry("dbname", "PGDATABASE"),
            Map.entry("user", "PGUSER"),
            Map.entry("password", "PGPASSWORD"),
            Map.entry("passfile", "PGPASSFILE"),
            Map.entry("options", "PGOPTIONS"),
            Map.entry("sslmode", "PGSSLMODE"),
            Map.entry("sslrootcert", "PGSSLROOTCERT"),
            Map.entry("sslcert", "PGSSLCERT"),
            Map.entry("sslkey", "PGSSLKEY"),
            Map.entry("channel_binding", "PGCHANNELBINDING"),
            Map.entry("connect_timeout", "PGCONNECT_TIMEOUT"));

    private static final Map<String, String> JDBC_NAMES = Map.of(
            "user", "user",
            "password", "password",
            "options", "options",
            "sslmode", "sslmode",
            "sslrootcert", "sslrootcert",
            "sslcert", "sslcert",
            "sslkey", "sslkey",
            "channel_binding", "channelBinding",
            "connect_timeout", "connectTimeout",
            "application_name", "ApplicationName");

    /**
     * Overrides what the database or the role may have stored. With row_security off, a policy cannot hide rows. The
     * last settings give each value the same text on every server, which a {@code Checksum} needs.
     */
    private static final String SESSION = """
            SELECT set_config(name, wanted, false) FROM pg_settings JOIN (VALUES
                ('row_security', 'off'), ('default_transaction_read_only', 'off'),
                ('statement_timeout', '0'), ('lock_timeout', '0'), ('transaction_timeout', '0'),
                ('idle_session_timeout', '0'), ('idle_in_transaction_session_timeout', '0'),
                ('standard_conforming_strings', 'on'), ('quote_all_identifiers', 'off'),
                ('default_transaction_isolation', 'read committed'),
                ('TimeZone', 'UTC'), ('IntervalStyle', 'postgres'), ('extra_float_digits', '3'),
                ('bytea_output', 'hex'), ('lc_monetary', 'C')
            ) AS session (name, wanted) USING (name)""";

    private final Map<String, String> parameters;

    /** @param parameters libpq's, with at least host, port, dbname and user */
    public Endpoint(Map<String, String> parameters) {
        this.parameters = Collections.unmodifiableMap(new TreeMap<>(parameters));
    }

    public static boolean isDsn(String text) {
        return DsnText.isDsn(text);
    }

    /** Takes what the connection string lacks from libpq's variables, and a missing password from the password file. */
    public static Endpoint parse(String dsn, Map<String, String> environment) {
        Map<String, String> given = DsnText.parse(dsn);
        if (given.containsKey("service")) {
            throw DsnText.malformed("service files are not supported");
        }
        given.keySet().retainAll(VARIABLES.keySet());
        VARIABLES.forEach((name, variable) -> {
            if (!environment.getOrDefault(variable, "").isEmpty()) {
                given.putIfAbsent(name, environment.get(variable));
            }
        });
        given.putIfAbsent("host", given.getOrDefault("hostaddr", "localhost"));
        given.putIfAbsent("port", "5432");
        given.putIfAbsent("user", System.getProperty("user.name"));
        given.putIfAbsent("dbname", given.get("user"));
        given.putIfAbsent("connect_timeout", "30");
        given.put("application_name", "spg99 import");
        String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        Path passwords = Path.of(Objects.requireNonNullElse(given.remove("passfile"), home + "/.pgpass"));
        Endpoint endpoint = new Endpoint(given);
        endpoint.requireOneTcpAddress();
        return endpoint.password().isPresent()
                ? endpoint
                : PasswordFile.find(
                                passwords,
                                List.of(endpoint.host(), "" + endpoint.port(), endpoint.database(), endpoint.user()))
                        .map(password -> endpoint.with("password", password))
                        .orElse(endpoint);
    }

    /** All connections must reach the same server, because they share a snapshot. */
    private void requireOneTcpAddress() {
        if (host().startsWith("/") || host().startsWith("@")) {
            throw DsnText.malformed("it names a Unix socket, and an import needs TCP, such as localhost");
        }
        if (host().contains(",")) {
            throw DsnText.malformed("it names several hosts, and an import reads from one");
        }
        if (!host().matches("[\\w.:%-]+") || !get("port").matches("\\d{1,5}") || port() > 65_535) {
            throw DsnText.malformed("its host or port is not valid");
        }
    }

    public Endpoint with(String name, String value) {
        Map<String, String> changed = new TreeMap<>(parameters);
        changed.put(name, value);
        return new Endpoint(changed);
    }

    private String get(String name) {
        return parameters.getOrDefault(name, "");
    }

    public String host() {
        return get("host");
    }

    public int port() {
        return Integer.parseInt(get("port"));
    }

    public String database() {
        return get("dbname");
    }

    public String user() {
        return get("user");
    }

    /** Returns the sessions' role on SPG99. The user of an owner's temporary login is its ID, a dot and that role. */
    public String role() {
        return user().replaceFirst("^spg99_\\p{XDigit}+\\.", "");
    }

    public Optional<String> password() {
        return Optional.ofNullable(parameters.get("password"));
    }

    /** Returns libpq's parameters without the password. */
    public Map<String, String> parameters() {
        Map<String, String> shown = new TreeMap<>(parameters);
        shown.remove("password");
        return shown;
    }

    /** Returns libpq's connection string without the password. */
    public String conninfo() {
        return parameters().entrySet().stream()
                .map(pair -> pair.getKey() + "=" + Quoting.conninfo(pair.getValue()))
                .collect(Collectors.joining(" "));
    }

    /** Opens a session without timeouts, whose search path is {@code pg_catalog}. */
    public Connection connect() {
        Connection connection = connect(Map.of());
        try {
            SmallQueries.useBuiltInNames(connection);
            SmallQueries.execute(connection, SESSION);
            return connection;
        } catch (SQLException e) {
            SmallQueries.abort(connection);
            throw TransferFailure.of("cannot connect to " + this, e);
        }
    }

    /** Opens a session with further properties of PgJDBC, and runs no statement in it. */
    public Connection connect(Map<String, String> more) {
        Properties properties = jdbcProperties();
        properties.putAll(more);
        String url =
                "jdbc:postgresql://%s/%s".formatted(address(), URLEncoder.encode(database(), StandardCharsets.UTF_8));
        try {
            return Objects.requireNonNull(new Driver().connect(url, properties));
        } catch (SQLException e) {
            // The driver always sends this machine's time zone, which the server may not know. Every server knows GMT.
            if (String.valueOf(e.getMessage()).contains("TimeZone")
                    && !TimeZone.getDefault().getID().equals("GMT")) {
                TimeZone.setDefault(TimeZone.getTimeZone("GMT"));
                return connect(more);
            }
            throw TransferFailure.of("cannot connect to " + this, e);
        }
    }

    private Properties jdbcProperties() {
        Properties properties = new Properties();
        JDBC_NAMES.forEach((name, property) -> {
            if (parameters.containsKey(name)) {
                properties.setProperty(property, get(name));
            }
        });
        // Without this, the driver sets the application's name only after the login, where the Gateway needs it.
        properties.setProperty("assumeMinServerVersion", "12");
        properties.setProperty("tcpKeepAlive", "true");
        // A pooler in front of the source may not support named statements.
        properties.setProperty("prepareThreshold", "0");
        if (get("sslrootcert").equals("system")) {
            properties.putIfAbsent("sslmode", "verify-full");
            properties.setProperty("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
        }
        if (parameters.containsKey("hostaddr")) {
            properties.setProperty("socketFactory", HostAddressSockets.class.getName());
            properties.setProperty(HostAddressSockets.ADDRESS, get("hostaddr"));
        }
        return properties;
    }

    private String address() {
        return (host().contains(":") ? "[" + host() + "]" : host()) + ":" + port();
    }

    @Override
    public String toString() {
        return address() + "/" + database();
    }
}
