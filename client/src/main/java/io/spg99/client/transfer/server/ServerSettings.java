package io.spg99.client.transfer.server;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.Money;
import io.spg99.client.transfer.SourceSettings;
import io.spg99.client.transfer.SourceSettings.Setting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The settings that change results, as a source's server gives them to every database: from postgresql.conf, ALTER
 * SYSTEM, a provider's parameter group or the environment. psql reads them, because PgJDBC replaces the time zone and
 * the date style of its sessions.
 *
 * @param settings those that differ from the platform's
 */
record ServerSettings(List<Setting> settings, Money money) {

    /** The time zone of pg_cron's schedules. It is a setting of the server there, and of the database here. */
    static final String JOBS_ZONE = "cron.timezone";

    /** The names, in lower case, with their values in a new database. */
    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("timezone", "UTC"),
            Map.entry("timezone_abbreviations", "Default"),
            Map.entry("datestyle", "ISO, MDY"),
            Map.entry("intervalstyle", "postgres"),
            Map.entry("lc_monetary", "C"),
            Map.entry("lc_numeric", "C"),
            Map.entry("lc_time", "C"),
            Map.entry("search_path", SourceSettings.DEFAULT_PATH),
            Map.entry("default_text_search_config", "pg_catalog.english"),
            Map.entry("extra_float_digits", "1"),
            Map.entry("bytea_output", "hex"),
            Map.entry("xmlbinary", "base64"),
            Map.entry("xmloption", "content"),
            Map.entry("gin_fuzzy_search_limit", "0"),
            Map.entry("standard_conforming_strings", "on"),
            Map.entry("backslash_quote", "safe_encoding"),
            Map.entry("array_nulls", "on"),
            Map.entry("transform_null_equals", "off"),
            Map.entry("quote_all_identifiers", "off"),
            Map.entry("row_security", "on"),
            Map.entry("default_transaction_isolation", "read committed"),
            Map.entry("default_transaction_deferrable", "off"),
            Map.entry("statement_timeout", "0"),
            Map.entry("lock_timeout", "0"),
            Map.entry("idle_in_transaction_session_timeout", "0"),
            Map.entry("pg_trgm.similarity_threshold", "0.3"),
            Map.entry("pg_trgm.word_similarity_threshold", "0.6"),
            Map.entry("pg_trgm.strict_word_similarity_threshold", "0.5"),
            Map.entry(JOBS_ZONE, "GMT"),
            Map.entry("hnsw.ef_search", "40"),
            Map.entry("ivfflat.probes", "1"));

    /** With these sources of pg_settings, the session's value hides that of the server. */
    private static final Set<String> OF_THE_LOGIN = Set.of("user", "database user", "client");

    /** No catalog lists an application's own parameters, but its objects name those that they read. */
    private static final String READ_BY_OBJECTS = """
            SELECT DISTINCT lower(found[1]) FROM (
                SELECT prosrc FROM pg_proc p WHERE oid >= 16384 AND %s
                UNION ALL SELECT concat(qual, with_check) FROM pg_policies
                UNION ALL SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef
                UNION ALL SELECT pg_get_ruledef(oid) FROM pg_rewrite WHERE oid >= 16384
            ) AS objects (text), regexp_matches(text, 'current_setting\\s*\\(\\s*''(\\w+(?:\\.\\w+)+)''', 'gi') found""".formatted(SmallQueries.outsideExtensions("pg_proc", "p.oid"));

    /** Managed services show the configuration files to nobody. */
    private static final String FILES_ARE_SHOWN = "SELECT (has_table_privilege('pg_file_settings', 'SELECT')"
            + " AND has_function_privilege('pg_show_all_file_settings()', 'EXECUTE'))::int";

    /** A module's parameter is left out unless a user can set it. */
    private static final String IN_FILES = """
            SELECT lower(f.name), f.setting FROM pg_file_settings f LEFT JOIN pg_settings s USING (name)
            WHERE f.applied AND coalesce(s.context, 'user') = 'user' ORDER BY seqno""";

    ServerSettings {
        settings = List.copyOf(settings);
    }

    /** @param stored a value of these hides the server's, also if pg_settings does not know its name */
    static ServerSettings of(Connection source, Endpoint endpoint, ClientPrograms programs, Set<String> stored)
            throws SQLException {
        Map<String, String> files = new HashMap<>();
        if (SmallQueries.number(source, FILES_ARE_SHOWN) == 1) {
            SmallQueries.list(source, IN_FILES, row -> Map.entry(row.getString(1), row.getString(2)))
                    .forEach(line -> files.put(line.getKey(), line.getValue()));
        }
        Set<String> names = new TreeSet<>(DEFAULTS.keySet());
        names.addAll(SmallQueries.strings(source, READ_BY_OBJECTS));
        // pg_cron refuses to show its parameters to a user without pg_read_all_settings.
        if (SmallQueries.number(source, "SELECT count(*) FROM pg_settings WHERE name = ?", JOBS_ZONE) == 0) {
            names.remove(JOBS_ZONE);
        }
        files.keySet().stream().filter(name -> name.contains(".")).forEach(names::add);
        List<List<String>> rows = programs.query(endpoint, query(names), 3);
        List<Setting> settings = new ArrayList<>();
        String moneyLocale = "C";
        for (List<String> row : rows.subList(1, rows.size())) {
            String name = row.get(0);
            boolean hidden = OF_THE_LOGIN.contains(row.get(2))
                    || stored.contains(name)
                    || endpoint.parameters().getOrDefault("options", "").contains(name + "=");
            String value = hidden ? files.getOrDefault(name, "") : row.get(1);
            if (!value.isEmpty() && !isDefault(name, value)) {
                settings.add(new Setting(Optional.empty(), name, value));
            }
            moneyLocale = name.equals("lc_monetary") ? row.get(1) : moneyLocale;
        }
        List<String> money = rows.getFirst();
        return new ServerSettings(
                settings,
                new Money(moneyLocale, money.get(1).equals("true"), money.get(2).equals("2")));
    }

    /**
     * The first row describes money. Each other one has a name, its value and the source of that. The session must keep
     * its search path, which is one of these values, so every name is qualified.
     */
    private static String query(Set<String> names) {
        return """
            SELECT wanted, pg_catalog.current_setting(wanted, true), source
            FROM pg_catalog.unnest(ARRAY[%s]) wanted
                LEFT JOIN pg_catalog.pg_settings ON pg_catalog.lower(name) OPERATOR(pg_catalog.=) wanted
            UNION ALL SELECT '',
                ((-1234.5)::pg_catalog.money::pg_catalog.text OPERATOR(pg_catalog.=) '-$1,234.50')::pg_catalog.text,
                pg_catalog.scale(1::pg_catalog.money::pg_catalog.numeric)::pg_catalog.text
            ORDER BY 1""".formatted(names.stream().map(Quoting::literal).collect(Collectors.joining(", ")));
    }

    private static boolean isDefault(String name, String value) {
        return value.equalsIgnoreCase(DEFAULTS.get(name))
                || (name.equals("timezone") && value.equals("Etc/UTC"))
                || (name.startsWith("lc_") && value.toUpperCase(Locale.ROOT).matches("POSIX|C\\.UTF-?8"));
    }
}
