package io.spg99.client.transfer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What ALTER DATABASE ... SET and ALTER ROLE ... SET have stored. pg_restore applies these only to a database that it
 * creates itself.
 *
 * @param settings a later one overrides an earlier one
 */
public record StoredSettings(List<Setting> settings) {

    private static final Pattern LIST_ITEM = Pattern.compile("\"((?:[^\"]|\"\")*)\"|[^,\\s]+");

    /**
     * @param role empty for a setting of the database
     * @param value as {@code pg_db_role_setting} has it, such as {@code "$user", public}
     */
    public record Setting(Optional<String> role, String name, String value) {

        String label() {
            return name + role.map(of -> " of " + of).orElse("");
        }

        /** PostgreSQL would take one string for one name in a search path. */
        String sqlValue() {
            if (!name.equalsIgnoreCase("search_path") || value.isBlank()) {
                return Sql.literal(value);
            }
            return LIST_ITEM
                    .matcher(value)
                    .results()
                    .map(item -> item.group(1) == null
                            ? item.group().toLowerCase(Locale.ROOT)
                            : item.group(1).replace("\"\"", "\""))
                    .map(Sql::literal)
                    .collect(Collectors.joining(", "));
        }
    }

    public StoredSettings {
        settings = List.copyOf(settings);
    }

    /**
     * Leaves out the settings of mapped roles, except those of the database's owner and of the role that has logged in.
     * A provider's internal roles have settings that would not suit the application.
     */
    public static StoredSettings of(Connection source, Roles roles) throws SQLException {
        List<String> application = Sql.strings(
                source,
                "SELECT unnest(ARRAY[session_user, pg_get_userbyid(datdba)]) FROM pg_database"
                        + " WHERE datname = current_database()");
        List<Setting> all = Sql.list(
                source,
                """
                SELECT r.rolname, split_part(pair, '=', 1), substr(pair, strpos(pair, '=') + 1)
                FROM pg_db_role_setting s JOIN pg_database d ON d.datname = current_database()
                LEFT JOIN pg_roles r ON r.oid = s.setrole, unnest(s.setconfig) pair
                WHERE s.setdatabase IN (0, d.oid) ORDER BY s.setrole = d.datdba, s.setrole, s.setdatabase""",
                row -> new Setting(Optional.ofNullable(row.getString(1)), row.getString(2), row.getString(3)));
        return new StoredSettings(all.stream()
                .filter(setting -> setting.role()
                        .map(role -> roles.isKept(role) || (roles.isMapped(role) && application.contains(role)))
                        .orElse(true))
                .toList());
    }

    /** Names the settings that only a superuser can store, as the source's {@code pg_settings} tells. */
    List<Finding> findings(Connection source) throws SQLException {
        List<String> refused = Sql.strings(source, """
                SELECT lower(name) FROM pg_settings WHERE context <> 'user'
                AND name NOT IN ('log_min_duration_statement', 'session_replication_role')""");
        return Finding.about(
                settings.stream()
                        .filter(setting -> refused.contains(setting.name().toLowerCase(Locale.ROOT)))
                        .map(Setting::label)
                        .toList(),
                Finding.Severity.WARNING,
                "setting",
                "These settings are left out, because the platform manages them",
                "");
    }

    /** Call it last, because a setting such as default_transaction_read_only would disturb pg_restore. */
    public void apply(Target target, Roles roles, Progress progress) {
        try (Connection connection = target.connect()) {
            for (Setting setting : settings) {
                // Its objects are the owner's now.
                if (!(setting.name().equals("role") && roles.isMapped(setting.value()))) {
                    apply(connection, subject(setting, target, roles), setting, progress);
                }
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot store the source's settings", e);
        }
    }

    private static String subject(Setting setting, Target target, Roles roles) {
        return setting.role()
                .map(role -> "ROLE " + Sql.identifier(roles.isMapped(role) ? target.owner() : role))
                .orElse("DATABASE " + Sql.identifier(target.endpoint().database()));
    }

    private static void apply(Connection connection, String subject, Setting setting, Progress progress)
            throws SQLException {
        try {
            Sql.execute(
                    connection,
                    "ALTER %s SET %s TO %s".formatted(subject, Sql.identifier(setting.name()), setting.sqlValue()));
        } catch (SQLException e) {
            // The classes of an invalid value, of a missing right or name, and of a parameter that is fixed.
            if (!String.valueOf(e.getSQLState()).matches("22...|42...|55P02|0A000")) {
                throw e;
            }
            progress.say("The setting %s is left out: %s".formatted(setting.label(), TransferFailure.reason(e)));
        }
    }
}
