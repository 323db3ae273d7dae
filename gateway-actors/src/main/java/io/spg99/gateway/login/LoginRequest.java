package io.spg99.gateway.login;

import io.spg99.gateway.session.LoginReport;
import io.spg99.gateway.session.SessionSettings;
import io.spg99.gateway.session.StartupOptions;
import io.spg99.pgwire.SqlError;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/** What a client's startup packet asks for: the database, the kind of session, and its settings. */
public final class LoginRequest {

    public static final String REPLICATION = "replication";

    /** Makes a backend read-only for as long as it runs. A backend that obeys it reports the value "on". */
    public static final String READ_ONLY = "spg99.read_only";

    /** Whether a read-only backend shows stored passwords. If the packet has several values, "off" wins. */
    public static final String SHOWS_PASSWORDS = "spg99.shows_passwords";

    /** The server refuses a session whose role has another OID, or has expired; see {@code session_role.h}. */
    public static final String LOGIN_ROLE = "spg99.login_role";

    private static final String POOL_MODE = "spg99.pool_mode";
    private static final String READ = "spg99.read";

    /** The value of {@link #REPLICATION} that asks for logical replication. */
    private static final String LOGICAL = "database";

    /** The values of {@link #REPLICATION} that ask for an ordinary connection. */
    private static final Set<String> NO_REPLICATION = Set.of("false", "off", "no", "0", "f", "n");

    private static final SqlError PHYSICAL = new SqlError(
            "0A000",
            "physical replication connections are not supported",
            "To follow changes, connect with replication=database. To copy a database, use pg_dump or a branch.");

    private static final SqlError REPLICATION_FROM_REPLICA = new SqlError(
            "0A000",
            "a replica accepts no replication connections",
            "Connect with the database's ordinary DSN, not with its read_dsn.");

    private static final SqlError INVALID_READ = new SqlError(
            "22023",
            "invalid value for parameter \"" + READ + "\"",
            "Use replica or writer. In options, it can be combined only with other -c switches.");

    private final Map<String, String> startup;
    private final Map<String, String> parameters;
    private final SequencedMap<String, String> settings = new LinkedHashMap<>();
    private final String replication;
    private final String read;
    private final String named;

    /** The options have switches other than settings, which only PostgreSQL itself understands. */
    private final boolean otherSwitches;

    /** The login may only read, whatever the packet says. */
    private final boolean reader;

    public LoginRequest(Map<String, String> startup) {
        this(startup, false);
    }

    private LoginRequest(Map<String, String> startup, boolean reader) {
        this.startup = startup;
        this.reader = reader;
        parameters = new LinkedHashMap<>(startup);
        replication = startup.getOrDefault(REPLICATION, "off").toLowerCase(Locale.ROOT);
        parameters.remove(REPLICATION);
        // Some drivers send every URI parameter that they do not know to the server.
        parameters.remove("sslrootcert");
        named = startup.getOrDefault("database", "");
        String switches = startup.getOrDefault("options", "");
        Optional<Map<String, String>> options = StartupOptions.parse(switches);
        otherSwitches = options.isEmpty();
        Map<String, String> direct = new LinkedHashMap<>(parameters);
        direct.keySet().removeAll(List.of("user", "database", "options"));
        options.ifPresent(settings::putAll);
        settings.putAll(direct);
        boolean unreadable = otherSwitches && switches.contains(READ + "=");
        read = unreadable ? "" : settings.getOrDefault(READ, "writer").toLowerCase(Locale.ROOT);
        settings.remove(READ);
        if (direct.containsKey(LOGIN_ROLE)) {
            // Another spelling of the name must not replace the Gateway's value.
            settings.putLast(LOGIN_ROLE, direct.get(LOGIN_ROLE));
        }
    }

    public LoginRequest withDatabase(String name) {
        Map<String, String> changed = new LinkedHashMap<>(startup);
        changed.put("database", name);
        return new LoginRequest(changed, reader);
    }

    public LoginRequest ofReader() {
        return new LoginRequest(startup, true);
    }

    /** @param roleId empty if any role with the login's name will do */
    public LoginRequest ofRole(Optional<Long> roleId) {
        Map<String, String> changed = new LinkedHashMap<>(startup);
        changed.put(LOGIN_ROLE, roleId.map(String::valueOf).orElse("any"));
        return new LoginRequest(changed, reader);
    }

    public String user() {
        return parameters.getOrDefault("user", "");
    }

    /** Returns the database's name without the suffix that selects its replicas. */
    public String database() {
        if (named.endsWith(TenantDirectory.READ_SUFFIX)) {
            return named.substring(0, named.length() - TenantDirectory.READ_SUFFIX.length());
        }
        return named.isEmpty() ? user() : named;
    }

    public boolean wantsReplica() {
        return named.endsWith(TenantDirectory.READ_SUFFIX) || read.equals("replica");
    }

    public boolean wantsReplication() {
        return replication.equals(LOGICAL);
    }

    /** Returns why no database could serve this request. */
    public Optional<SqlError> refusal() {
        if (!wantsReplication() && !NO_REPLICATION.contains(replication)) {
            return Optional.of(PHYSICAL);
        }
        if (!read.equals("replica") && !read.equals("writer")) {
            return Optional.of(INVALID_READ);
        }
        return wantsReplication() && wantsReplica() ? Optional.of(REPLICATION_FROM_REPLICA) : Optional.empty();
    }

    /** Whether the session needs a server connection of its own, even if its role is pooled. */
    public boolean needsOwnConnection(PoolMode usual) {
        PoolMode mode = Optional.ofNullable(settings.get(POOL_MODE))
                .flatMap(PoolMode::parse)
                .orElse(usual);
        return mode == PoolMode.SESSION
                || otherSwitches
                || wantsReplication()
                || settings.containsKey(READ_ONLY)
                || settings.containsKey(LoginReport.TRIGGERS);
    }

    /** Whether the session is read-only only because of its address. Its dump must then have the stored passwords. */
    public boolean onlyPrefersReplica() {
        boolean asksForReadOnly = settings.containsKey(READ_ONLY)
                || startup.getOrDefault("options", "").contains(READ_ONLY);
        return wantsReplica() && !reader && !asksForReadOnly;
    }

    public SessionSettings settings() {
        return SessionSettings.of(settings);
    }

    /** Returns the startup packet of the server connections that such sessions share. */
    public Map<String, String> sharedLogin(String role) {
        return reader || wantsReplica()
                ? Map.of("user", role, "database", database(), READ_ONLY, "on")
                : Map.of("user", role, "database", database());
    }

    /** Returns the startup packet of a server connection for this session alone. */
    public Map<String, String> ownLogin(String role) {
        Map<String, String> login = new LinkedHashMap<>(parameters);
        login.putAll(sharedLogin(role));
        if (reader) {
            login.put(SHOWS_PASSWORDS, "off");
        }
        if (wantsReplication()) {
            login.put(REPLICATION, LOGICAL);
        }
        return login;
    }
}
