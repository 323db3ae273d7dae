package io.spg99.compute.sql;

import io.spg99.base.text.Quoting;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the settings of a database or its owner that lock everybody out, so that nobody could log in to reset them.
 * These are timeouts that end any session at once, as when seconds were meant and milliseconds apply, and libraries
 * that do not exist.
 */
final class LockoutSettings {

    /** No session that a person starts is over within a shorter time. */
    private static final Duration SHORTEST = Duration.ofMillis(100);

    private static final Set<String> TIMEOUTS = Set.of(
            "statement_timeout",
            "transaction_timeout",
            "idle_session_timeout",
            "idle_in_transaction_session_timeout",
            "tcp_user_timeout");

    /** Any value of this setting fails, because the server has no directory of libraries that every role may load. */
    private static final String LIBRARIES = "local_preload_libraries";

    private static final Pattern TIME = Pattern.compile("([0-9]{1,12}(?:\\.[0-9]{0,12})?)\\s*(us|ms|s|min|h|d|)");

    private static final Map<String, BigDecimal> MILLIS = Map.of(
            "us", new BigDecimal("0.001"),
            "", BigDecimal.ONE,
            "ms", BigDecimal.ONE,
            "s", new BigDecimal(1_000),
            "min", new BigDecimal(60_000),
            "h", new BigDecimal(3_600_000),
            "d", new BigDecimal(86_400_000));

    /** An owner can store any number of settings of any length, so this reads only the start of the relevant ones. */
    private static final String READ = """
            SELECT setdatabase <> 0, setrole <> 0, split_part(setting, '=', 1),
                   left(btrim(substr(setting, strpos(setting, '=') + 1)), 100)
            FROM pg_db_role_setting, unnest(setconfig) setting
            WHERE (setdatabase = 0 OR setdatabase = (SELECT oid FROM pg_database WHERE datname = ?))
              AND (setrole = 0 OR setrole = (SELECT oid FROM pg_authid WHERE rolname = ?))
              AND lower(split_part(setting, '=', 1)) IN ('%s', '%s')
            """.formatted(LIBRARIES, String.join("', '", TIMEOUTS));

    private LockoutSettings() {}

    /** Returns the statements that reset such settings. */
    static List<String> resets(Connection connection, String databaseName, String roleName) throws SQLException {
        List<String> resets = new ArrayList<>();
        try (PreparedStatement query = connection.prepareStatement(READ)) {
            query.setString(1, databaseName);
            query.setString(2, roleName);
            try (ResultSet rows = query.executeQuery()) {
                while (rows.next()) {
                    if (locksOut(rows.getString(3), rows.getString(4))) {
                        resets.add(reset(
                                databaseName, roleName, rows.getBoolean(1), rows.getBoolean(2), rows.getString(3)));
                    }
                }
            }
        }
        return resets;
    }

    static boolean locksOut(String name, String value) {
        String setting = name.toLowerCase(Locale.ROOT);
        if (setting.equals(LIBRARIES)) {
            return !value.isBlank();
        }
        Matcher time = TIME.matcher(value.strip());
        if (!TIMEOUTS.contains(setting) || !time.matches()) {
            return false;
        }
        BigDecimal millis = new BigDecimal(time.group(1)).multiply(MILLIS.get(time.group(2)));
        return millis.signum() > 0 && millis.compareTo(BigDecimal.valueOf(SHORTEST.toMillis())) < 0;
    }

    private static String reset(String databaseName, String roleName, boolean ofDatabase, boolean ofRole, String name) {
        String database = Quoting.identifier(databaseName);
        String role = ofRole ? Quoting.identifier(roleName) : "ALL";
        String whose = !ofRole && ofDatabase
                ? "ALTER DATABASE " + database
                : "ALTER ROLE " + role + (ofDatabase ? " IN DATABASE " + database : "");
        return whose + " RESET " + Quoting.identifier(name);
    }
}
