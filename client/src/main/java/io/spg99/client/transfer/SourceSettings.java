package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What ALTER DATABASE ... SET and ALTER ROLE ... SET have stored. pg_restore applies these only to a database that it
 * creates itself.
 *
 * @param settings a later one overrides an earlier one
 */
public record SourceSettings(List<Setting> settings) {

    public static final String DEFAULT_PATH = "\"$user\", public";

    private static final String READ_ONLY = "default_transaction_read_only";

    /** The load computes generated columns and materialized views, so it needs these and an application's own. */
    private static final Set<String> FOR_THE_LOAD = Set.of(
            "timezone",
            "timezone_abbreviations",
            "datestyle",
            "intervalstyle",
            "lc_monetary",
            "lc_numeric",
            "lc_time",
            "search_path",
            "default_text_search_config",
            "extra_float_digits",
            "bytea_output",
            "xmlbinary");

    /** The platform can lack the locale of another server, or the module whose parameter has a dot in its name. */
    private static final Pattern OPTIONAL = Pattern.compile("lc_.*|.*\\..*");

    private static final Pattern LIST_ITEM = Pattern.compile("\"((?:[^\"]|\"\")*)\"|[^,\\s]+");

    /**
     * @param role empty for a setting of the database
     * @param value as {@code pg_db_role_setting} has it, such as {@code "$user", public}
     */
    public record Setting(Optional<String> role, String name, String value) {

        String label() {
            return name + role.map(of -> " of " + of).orElse("");
        }

        private String key() {
            return name.toLowerCase(Locale.ROOT);
        }

        private boolean isFor(Predicate<String> wanted) {
            return role.map(wanted::test).orElse(true);
        }

        /** PostgreSQL would take one string for one name in a search path. */
        public String sqlValue() {
            if (!name.equalsIgnoreCase("search_path") || value.isBlank()) {
                return Quoting.literal(value);
            }
            return LIST_ITEM
                    .matcher(value)
                    .results()
                    .map(item -> item.group(1) == null
                            ? item.group().toLowerCase(Locale.ROOT)
                            : item.group(1).replace("\"\"", "\""))
                    .map(Quoting::literal)
                    .collect(Collectors.joining(", "));
        }
    }

    public SourceSettings {
        settings = List.copyOf(settings);
    }

    /**
     * Leaves out the settings of mapped roles, except those of the database's owner and of the role that has logged in.
     * A provider's internal roles have settings that would not suit the application.
     */
    public static SourceSettings of(Connection source, Roles roles) throws SQLException {
        List<String> application = SmallQueries.strings(
                source,
                "SELECT unnest(ARRAY[session_user, pg_get_userbyid(datdba)]) FROM pg_database"
                        + " WHERE datname = current_database()");
        List<Setting> all = SmallQueries.list(
                source,
                """
                SELECT r.rolname, split_part(pair, '=', 1), substr(pair, strpos(pair, '=') + 1)
                FROM pg_db_role_setting s JOIN pg_database d ON d.datname = current_database()
                LEFT JOIN pg_roles r ON r.oid = s.setrole, unnest(s.setconfig) pair
                WHERE s.setdatabase IN (0, d.oid) ORDER BY s.setrole = d.datdba, s.setrole, s.setdatabase""",
                row -> new Setting(Optional.ofNullable(row.getString(1)), row.getString(2), row.getString(3)));
        return new SourceSettings(all.stream()
                .filter(setting -> setting.role()
                        .map(role -> roles.isKept(role) || (roles.isMapped(role) && application.contains(role)))
                        .orElse(true))
                .toList());
    }

    /** Returns what the owner's sessions in an imported database begin with, which a driver may have replaced. */
    public static Optional<String> ofOwner(Connection target, String name) throws SQLException {
        return SmallQueries.strings(target, """
                SELECT substr(pair, strpos(pair, '=') + 1) FROM pg_catalog.pg_db_role_setting, unnest(setconfig) pair
                WHERE lower(split_part(pair, '=', 1)) = ? AND setrole IN (0, quote_ident(session_user)::regrole)
                ORDER BY setrole DESC, setdatabase DESC""", name).stream().findFirst();
    }

    /** Returns the names that have a stored value for this role, in lower case. */
    public Set<String> namesFor(String role) {
        return settings.stream()
                .filter(setting -> setting.isFor(role::equals))
                .map(Setting::key)
                .collect(Collectors.toSet());
    }

    /** Returns these settings, with others that they override. */
    public SourceSettings over(List<Setting> weaker) {
        return new SourceSettings(
                Stream.concat(weaker.stream(), settings.stream()).toList());
    }

    /**
     * Adds the settings that let the new owner stand for the source's: those of that role if it is not mapped, and a
     * path that names the schema which "$user" has found for it.
     */
    public SourceSettings withOwners(Connection source, Roles roles) throws SQLException {
        String owner = SmallQueries.text(source, Ownership.OWNER);
        List<Setting> all = new ArrayList<>(settings);
        settings.stream()
                .filter(setting -> roles.isKept(owner) && setting.role().equals(Optional.of(owner)))
                .forEach(setting -> all.add(new Setting(Optional.of(Roles.OWNER), setting.name(), setting.value())));
        if (SmallQueries.number(source, "SELECT count(*) FROM pg_namespace WHERE nspname = ?", owner) > 0) {
            String path = all.stream()
                    .filter(setting -> setting.key().equals("search_path") && setting.isFor(roles::isMapped))
                    .reduce((first, last) -> last)
                    .map(Setting::value)
                    .orElse(DEFAULT_PATH);
            all.add(new Setting(
                    Optional.of(Roles.OWNER), "search_path", path.replace("\"$user\"", Quoting.identifier(owner))));
        }
        return new SourceSettings(all);
    }

    /** People make a source read-only for the move. An ordinary role that is read-only stays so. */
    public List<Setting> arriving(Roles roles) {
        return settings.stream()
                .filter(setting -> !(setting.key().equals(READ_ONLY) && setting.isFor(roles::isMapped)))
                // The objects of a mapped role are the owner's now.
                .filter(setting -> !(setting.key().equals("role") && roles.isMapped(setting.value())))
                .toList();
    }

    /** Names the settings that only a superuser can store, as the source's {@code pg_settings} tells. */
    public List<ImportFinding> refused(Connection source) throws SQLException {
        List<String> refused = SmallQueries.strings(source, """
                SELECT lower(name) FROM pg_settings WHERE context <> 'user' AND name !~ '^(pgaudit|auto_explain)[.]'
                AND name NOT IN ('log_min_duration_statement', 'session_replication_role', 'cron.timezone')""");
        return ImportFinding.about(
                settings.stream()
                        .filter(setting -> refused.contains(setting.key()))
                        .map(Setting::label)
                        .toList(),
                ImportFinding.Severity.WARNING,
                "setting",
                "These settings are left out, because the platform manages them",
                "");
    }

    /** It shows no value of an application's own parameter, because that can be a secret. */
    public List<ImportFinding> findings(Roles roles, TargetFacts target) {
        Map<String, String> ofDatabase = new TreeMap<>();
        settings.stream()
                .filter(setting -> setting.role().isEmpty() && !setting.key().equals(READ_ONLY))
                .forEach(setting -> ofDatabase.put(
                        setting.key(),
                        setting.key() + (setting.key().contains(".") ? "" : " = '" + setting.value() + "'")));
        List<ImportFinding> findings = new ArrayList<>(ImportFinding.about(
                ofDatabase.values(),
                ImportFinding.Severity.NOTE,
                "setting",
                "The new database gets these settings",
                ""));
        List<String> formats = settings.stream()
                .filter(setting -> setting.key().matches("lc_(numeric|time)"))
                .filter(setting ->
                        !setting.value().matches("(en[-_]|English_).*") && !target.hasLocale(setting.value()))
                .map(setting -> setting.label() + " = '" + setting.value() + "'")
                .toList();
        String effect = "to_char and to_number would work as in English without these settings";
        String advice = "Install the locales on the platform's machines.";
        findings.addAll(
                target.isKnown()
                        ? ImportFinding.about(
                                formats,
                                Difference.FORMATS,
                                "setting",
                                "The platform lacks their locales, and " + effect,
                                advice)
                        : ImportFinding.about(
                                formats,
                                ImportFinding.Severity.WARNING,
                                "setting",
                                "Unless the platform has their locales, the import stops, because " + effect,
                                advice));
        if (settings.stream().anyMatch(setting -> setting.key().equals(READ_ONLY) && setting.isFor(roles::isMapped))) {
            findings.add(new ImportFinding(
                    ImportFinding.Severity.NOTE,
                    "setting",
                    "The new database accepts writes, although the source has stored " + READ_ONLY + ".",
                    "If it is to be read-only, store that setting after the import."));
        }
        return findings;
    }

    private static boolean isForTheLoad(Setting setting, Roles roles) {
        return setting.isFor(roles::isMapped)
                && (FOR_THE_LOAD.contains(setting.key()) || setting.key().contains("."));
    }

    /** Stores the settings that give values their meaning. Call it before anything is loaded. */
    public void applyBeforeLoad(TransferTarget target, Roles roles) {
        // The second attempt reports what fails, and succeeds if it only lacked an extension.
        store(target, roles, setting -> isForTheLoad(setting, roles), (setting, reason) -> {
            if (!OPTIONAL.matcher(setting.key()).matches()) {
                throw new TransferFailure(("the platform refuses the source's setting %s, which changes results: %s."
                                + " Store another value at the source with ALTER DATABASE ... SET")
                        .formatted(setting.label(), reason));
            }
        });
    }

    /** Stores all settings. Call it last, because one such as a default role would disturb pg_restore. */
    public void apply(TransferTarget target, Roles roles, Progress progress) {
        store(
                target,
                roles,
                setting -> true,
                (setting, reason) -> progress.say("The setting %s is left out: %s".formatted(setting.label(), reason)));
    }

    /** Removes the target's settings, and stores these. */
    public void replace(TransferTarget target, Roles roles, Progress progress) throws SQLException {
        try (Connection connection = target.connect()) {
            SmallQueries.inTransaction(connection, SmallQueries.strings(connection, """
                    SELECT CASE WHEN setrole = 0 THEN format('ALTER DATABASE %I RESET ALL', current_database())
                        ELSE format('ALTER ROLE %s RESET ALL', setrole::regrole) END
                    FROM pg_db_role_setting
                    WHERE CASE WHEN setrole = 0 THEN setdatabase <> 0 ELSE pg_has_role(setrole, 'MEMBER') END"""));
        }
        apply(target, roles, progress);
    }

    private void store(
            TransferTarget target, Roles roles, Predicate<Setting> wanted, BiConsumer<Setting, String> refused) {
        List<Setting> chosen = arriving(roles).stream().filter(wanted).toList();
        if (chosen.isEmpty()) {
            return;
        }
        try (Connection connection = target.connect()) {
            for (Setting setting : chosen) {
                store(connection, subject(setting, target, roles), setting)
                        .ifPresent(reason -> refused.accept(setting, reason));
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot store the source's settings", e);
        }
    }

    private static String subject(Setting setting, TransferTarget target, Roles roles) {
        return setting.role()
                .map(role -> "ROLE " + Quoting.identifier(roles.isMapped(role) ? target.owner() : role))
                .orElse("DATABASE " + Quoting.identifier(target.endpoint().database()));
    }

    /** Returns the reason if the server refuses the setting. */
    private static Optional<String> store(Connection connection, String subject, Setting setting) throws SQLException {
        try {
            SmallQueries.execute(
                    connection,
                    "ALTER %s SET %s TO %s".formatted(subject, Quoting.identifier(setting.name()), setting.sqlValue()));
            return Optional.empty();
        } catch (SQLException e) {
            // The classes of an invalid value, of a missing right or name, and of a parameter that is fixed.
            if (!String.valueOf(e.getSQLState()).matches("22...|42...|55P02|0A000")) {
                throw e;
            }
            return Optional.of(TransferFailure.reason(e));
        }
    }
}
