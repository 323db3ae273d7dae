package io.spg99.compute.server;

import io.spg99.base.file.ClassPathText;
import io.spg99.compute.job.CronExtension;
import io.spg99.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The extensions that a database's owner may create, although PostgreSQL reserves them for superusers. Their control
 * files are marked as trusted, as that of hstore is, and their scripts give the owner the rights that other roles lack.
 * None reads files of the server or runs programs there. The library spg99_owner limits where dblink and postgres_fdw
 * connect to.
 */
final class OwnerExtensions {

    static final String STATISTICS = "pg_stat_statements";

    private static final String USE_OF = "GRANT USAGE ON FOREIGN DATA WRAPPER %s TO @extowner@ WITH GRANT OPTION;";

    /** The statements that are appended to each extension's scripts, by the extension's name. */
    private static final Map<String, String> ALLOWED = Map.ofEntries(
            Map.entry("amcheck", """
                    GRANT EXECUTE ON FUNCTION bt_index_check(regclass), bt_index_check(regclass, boolean),
                        bt_index_check(regclass, boolean, boolean), bt_index_parent_check(regclass),
                        bt_index_parent_check(regclass, boolean), bt_index_parent_check(regclass, boolean, boolean),
                        bt_index_parent_check(regclass, boolean, boolean, boolean),
                        verify_heapam(regclass, boolean, boolean, text, bigint, bigint) TO @extowner@;
                    DO $grant$ BEGIN
                        GRANT EXECUTE ON FUNCTION gin_index_check(regclass) TO @extowner@;
                    EXCEPTION WHEN undefined_function THEN -- Older versions lack it.
                    END $grant$;"""),
            Map.entry("autoinc", ""),
            Map.entry("bloom", ""),
            Map.entry("dblink", USE_OF.formatted("dblink_fdw")),
            Map.entry("dict_xsyn", ""),
            Map.entry("earthdistance", ""),
            Map.entry("insert_username", ""),
            Map.entry("intagg", ""),
            Map.entry("moddatetime", ""),
            Map.entry("pg_buffercache", ""),
            Map.entry("pg_freespacemap", ""),
            Map.entry(
                    "pg_prewarm",
                    "REVOKE EXECUTE ON FUNCTION autoprewarm_start_worker(), autoprewarm_dump_now() FROM PUBLIC;"),
            Map.entry(
                    STATISTICS,
                    "GRANT EXECUTE ON FUNCTION pg_stat_statements_reset(oid, oid, bigint, boolean) TO @extowner@;"),
            Map.entry("pg_visibility", ""),
            Map.entry("pgrowlocks", ""),
            Map.entry("pgstattuple", ""),
            Map.entry("postgres_fdw", USE_OF.formatted("postgres_fdw")),
            Map.entry("refint", ""),
            Map.entry("sslinfo", ""),
            Map.entry("xml2", ""),
            // These come with an installed PostgreSQL, and have nothing but their own functions and types.
            Map.entry("address_standardizer", ""),
            Map.entry("address_standardizer_data_us", ""),
            Map.entry("hypopg", "GRANT SELECT ON hypopg_list_indexes, hypopg_hidden_indexes TO PUBLIC;"),
            Map.entry("pg_hint_plan", ""),
            Map.entry("pgaudit", ""),
            Map.entry("postgis", ""),
            Map.entry("postgis_sfcgal", ""),
            Map.entry("postgis_tiger_geocoder", ""),
            Map.entry("postgis_topology", ""),
            Map.entry("vector", ""));

    /** The operator must allow these. Each version of them ends with the resource of its name, which makes it safer. */
    private static final List<String> ADAPTED = List.of("pg_repack", "timescaledb");

    private static final String ADDED = "-- Added by SPG99: the extension is the owner's.\n";

    private static final Pattern TRUSTED =
            Pattern.compile("^\\s*trusted\\s*=\\s*'?(true|on|yes|1)\\b", Pattern.CASE_INSENSITIVE | Pattern.MULTILINE);

    /** This is appended to a control file, where the last value of a parameter counts. */
    private static final String TRUST = "trusted = true\n";

    /** This form is removed again when the setting no longer lists the extension. */
    private static final String TRUST_BY_SETTING = "# By spg99.compute.extensions:\n" + TRUST;

    private static final Pattern VERSION = Pattern.compile("^default_version\\s*=\\s*'([^']+)'", Pattern.MULTILINE);

    private OwnerExtensions() {}

    /**
     * Changes the files of the allowed extensions that the build has. The directory belongs to the platform.
     *
     * @param more the names of further extensions
     * @return the library that collects statistics of statements, if the build has it
     * @throws IOException also if the build lacks one of the further extensions
     */
    static Optional<String> allow(PostgresBinaries binaries, List<String> more) throws IOException {
        Path directory = binaries.extensions();
        installCron(directory);
        for (Map.Entry<String, String> extension : ALLOWED.entrySet()) {
            Path control = control(directory, extension.getKey());
            if (Files.exists(control)) {
                String text = Files.readString(control);
                trust(control, text, TRUST);
                if (!extension.getValue().isEmpty()) {
                    addToScripts(directory, extension.getKey(), "--" + version(control, text), extension.getValue());
                }
            }
        }
        for (String name : ADAPTED) {
            if (Files.exists(control(directory, name))) {
                addToScripts(directory, name, "", ClassPathText.read(OwnerExtensions.class, name + ".sql"));
            }
        }
        forgetSettings(directory, more);
        for (String name : more) {
            Path control = control(directory, name);
            if (!name.matches("[A-Za-z0-9_-]+") || !Files.exists(control)) {
                throw new IOException("spg99.compute.extensions: this extension is not installed: name=" + name);
            }
            trust(control, Files.readString(control), TRUST_BY_SETTING);
        }
        return Optional.of(STATISTICS)
                .filter(name -> Files.exists(binaries.libraries().resolve(name + ".so")));
    }

    private static void installCron(Path directory) throws IOException {
        Map<String, String> ours = CronExtension.files();
        for (Map.Entry<String, String> file : ours.entrySet()) {
            Path path = directory.resolve(file.getKey());
            if (!Files.exists(path) || !Files.readString(path).equals(file.getValue())) {
                replace(path, file.getValue());
            }
        }
        try (DirectoryStream<Path> scripts = Files.newDirectoryStream(directory, CronExtension.NAME + "--*")) {
            for (Path script : scripts) {
                if (!ours.containsKey(script.getFileName().toString())) {
                    Files.deleteIfExists(script);
                }
            }
        }
    }

    private static Path control(Path directory, String extension) {
        return directory.resolve(extension + ".control");
    }

    private static void trust(Path control, String text, String word) throws IOException {
        if (!TRUSTED.matcher(text).find()) {
            replace(control, text.stripTrailing() + "\n" + word);
        }
    }

    private static void forgetSettings(Path directory, List<String> still) throws IOException {
        try (DirectoryStream<Path> controls = Files.newDirectoryStream(directory, "*.control")) {
            for (Path control : controls) {
                String name = control.getFileName().toString().replace(".control", "");
                String text = still.contains(name) ? "" : Files.readString(control);
                if (text.endsWith(TRUST_BY_SETTING)) {
                    replace(control, text.substring(0, text.length() - TRUST_BY_SETTING.length()));
                }
            }
        }
    }

    private static String version(Path control, String text) throws IOException {
        Matcher version = VERSION.matcher(text);
        if (!version.find()) {
            throw new IOException("an extension has no default version: file=" + control);
        }
        return version.group(1);
    }

    /** Appends to every script with which CREATE EXTENSION or an update can end. */
    private static void addToScripts(Path directory, String name, String ending, String statements) throws IOException {
        try (DirectoryStream<Path> scripts = Files.newDirectoryStream(directory, name + "--*.sql")) {
            for (Path script : scripts) {
                if (script.getFileName().toString().endsWith(ending + ".sql")) {
                    String text = Files.readString(script);
                    if (!text.contains(ADDED)) {
                        replace(script, text + "\n" + ADDED + statements + "\n");
                    }
                }
            }
        }
    }

    /** Replaces the file atomically, and not in place, because it may be a hard link that other directories share. */
    private static void replace(Path file, String text) throws IOException {
        Path aside = Files.createTempFile(file.getParent(), "." + file.getFileName(), "");
        try {
            Files.write(aside, text.getBytes(StandardCharsets.UTF_8));
            Files.setPosixFilePermissions(aside, PosixFilePermissions.fromString("rw-r--r--"));
            Files.move(aside, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(aside);
        }
    }
}
