package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.postgres.WorkDirectory;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Restores an archive of pg_dump, in the custom or the directory format, as the owner. */
public final class Restore {

    /** The entries of an archive are restored in these passes. */
    enum Pass {
        /** The schema, the rows, and then indexes, constraints and triggers. */
        OBJECTS,
        PRIVILEGES,
        /**
         * A materialized view is refreshed with its owner's rights, so it waits for the mapping of roles. Only the
         * database's owner can own an event trigger.
         */
        LAST,
        NEVER
    }

    /** A line of {@code pg_restore --list}: the ID, two OIDs, and then the type, schema, name and owner. */
    private static final Pattern ENTRY = Pattern.compile("(\\d+); \\d+ \\d+ (.*)", Pattern.DOTALL);

    private static final Pattern NEVER = Pattern.compile("(COMMENT - )?(PUBLICATION|SUBSCRIPTION) .*|SECURITY LABEL .*"
            + "|ACL pg_catalog .*|(DATABASE|(COMMENT|ACL) - DATABASE) .*|STATISTICS DATA .*");

    private static final Pattern LAST = Pattern.compile("MATERIALIZED VIEW DATA .*|(COMMENT - )?EVENT TRIGGER .*");

    private static final Pattern EXTENSION = Pattern.compile("(?:EXTENSION -|COMMENT - EXTENSION) \"?([^\" ]+).*");

    private static final String UNLOGGED = """
            SELECT format('ALTER %s %s SET LOGGED', CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END,
                oid::regclass)
            FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S') AND pg_has_role(relowner, 'USAGE')
            ORDER BY relkind DESC""";

    /**
     * The tables whose policies would stop the refresh of a materialized view that a superuser has owned. There are
     * none if another role owns such a view, because that role must not get rows that its policies hide.
     */
    private static final String FORCED = """
            SELECT oid::regclass::text FROM pg_class WHERE relforcerowsecurity AND pg_has_role(relowner, 'USAGE')
            AND (SELECT bool_and(pg_get_userbyid(relowner) = current_user) FROM pg_class WHERE relkind = 'm')""";

    private final ClientPrograms programs;
    private final Path archive;
    private final ImportOptions options;
    private final Money money;

    /** The archive's money must be written as the target's lc_monetary reads it. */
    public Restore(ClientPrograms programs, Path archive, ImportOptions options) {
        this(programs, archive, options, Money.IN_C);
    }

    /** @param money the money format of the source, from which the archive was made with {@link Money#forDump} */
    public Restore(ClientPrograms programs, Path archive, ImportOptions options, Money money) {
        this.money = money;
        this.programs = programs;
        this.archive = archive.toAbsolutePath();
        this.options = options;
    }

    /**
     * Creates the roles, restores the archive, and maps the roles.
     *
     * @param expectedBytes an estimate of the size of the tables and indexes, or 0
     */
    public void run(TransferTarget target, Roles roles, long expectedBytes, Progress progress) {
        try (WorkDirectory lists = WorkDirectory.create(programs.environment());
                LoadBacklog backlog = new LoadBacklog(target, progress);
                Connection connection = target.connect()) {
            Set<Pass> passes = writeLists(lists.path());
            String objects = use(lists.path(), Pass.OBJECTS);
            Endpoint loading = money.forDump(target.endpoint());
            List<String> schemaLists = splitAtFirstTable(lists.path());
            progress.step("Creating the schema").during(() -> {
                roles.create(target);
                for (String list : schemaLists) {
                    restore(loading, backlog, list, "--section=pre-data");
                    FunctionPaths.lend(connection);
                }
                for (String statement : SmallQueries.strings(connection, UNLOGGED)) {
                    SmallQueries.execute(connection, statement);
                }
            });
            long empty = size(connection);
            try (ProgressGauge loaded = new ProgressGauge(target::connect, own -> size(own) - empty)) {
                progress.step("Loading rows and building indexes", expectedBytes, loaded)
                        .during(() -> restore(
                                loading,
                                backlog,
                                objects,
                                "--section=data",
                                "--section=post-data",
                                "--jobs=" + options.jobs()));
            }
            progress.step("Applying privileges and refreshing materialized views")
                    .during(() -> {
                        if (passes.contains(Pass.PRIVILEGES)) {
                            programs.read(
                                    "pg_restore",
                                    List.of(use(lists.path(), Pass.PRIVILEGES), "--file=-", archive.toString()),
                                    script -> Privileges.apply(script, connection, progress));
                        }
                        roles.map(target, progress);
                        if (passes.contains(Pass.LAST)) {
                            String last = use(lists.path(), Pass.LAST);
                            withoutForcedPolicies(
                                    connection,
                                    () -> restore(
                                            target.endpoint(),
                                            backlog,
                                            last,
                                            "--no-owner",
                                            "--jobs=" + options.jobs()));
                        }
                    });
        } catch (SQLException e) {
            throw TransferFailure.of("cannot restore into " + target.name(), e);
        } catch (IOException e) {
            throw new TransferFailure("cannot write the lists for pg_restore: " + e.getMessage());
        }
    }

    /** Lets the owner read all rows while {@code refresh} fills the materialized views. */
    public static <E extends Exception> void withoutForcedPolicies(Connection connection, Progress.Work<E> refresh)
            throws SQLException, E {
        List<String> forced = SmallQueries.strings(connection, FORCED);
        force(connection, forced, "NO FORCE");
        refresh.run();
        force(connection, forced, "FORCE");
    }

    private static void force(Connection connection, List<String> tables, String action) throws SQLException {
        for (String table : tables) {
            // The setting keeps the database's event triggers from firing.
            SmallQueries.execute(
                    connection,
                    "SET session_replication_role = replica; ALTER TABLE ONLY %s %s ROW LEVEL SECURITY"
                            .formatted(table, action));
        }
    }

    private static long size(Connection connection) throws SQLException {
        return SmallQueries.number(connection, "SELECT pg_database_size(current_database())");
    }

    private static String use(Path directory, Pass pass) {
        return "--use-list=" + directory.resolve(pass.name());
    }

    private void restore(Endpoint target, LoadBacklog backlog, String... selection) {
        List<String> arguments = new ArrayList<>(List.of(selection));
        arguments.addAll(List.of("--exit-on-error", "--no-tablespaces", archive.toString()));
        programs.restore(target, arguments, backlog);
    }

    /** Writes the IDs of each pass to a file, and returns the passes that have any. */
    private Set<Pass> writeLists(Path directory) throws IOException {
        try (BufferedWriter objects = Files.newBufferedWriter(directory.resolve(Pass.OBJECTS.name()));
                BufferedWriter privileges = Files.newBufferedWriter(directory.resolve(Pass.PRIVILEGES.name()));
                BufferedWriter last = Files.newBufferedWriter(directory.resolve(Pass.LAST.name()))) {
            Map<Pass, BufferedWriter> lists =
                    Map.of(Pass.OBJECTS, objects, Pass.PRIVILEGES, privileges, Pass.LAST, last);
            return programs.read("pg_restore", List.of("--list", archive.toString()), output -> {
                Set<Pass> passes = EnumSet.noneOf(Pass.class);
                BufferedReader lines = new BufferedReader(new InputStreamReader(output, StandardCharsets.UTF_8));
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    Matcher entry = ENTRY.matcher(line);
                    Pass pass = entry.matches() ? pass(entry.group(2), options) : Pass.NEVER;
                    BufferedWriter list = lists.get(pass);
                    if (list != null) {
                        passes.add(pass);
                        // pg_restore reads only the ID. The first word is the entry's type.
                        list.write(entry.group(1) + "; " + entry.group(2).split(" ", 2)[0] + "\n");
                    }
                }
                return passes;
            });
        }
    }

    /** A table's definition can run a function, which must have got its search_path by then. */
    private static List<String> splitAtFirstTable(Path directory) throws IOException {
        List<String> entries = Files.readAllLines(directory.resolve(Pass.OBJECTS.name()));
        List<String> head =
                entries.stream().takeWhile(entry -> !entry.endsWith("; TABLE")).toList();
        if (head.size() == entries.size() || head.stream().noneMatch(entry -> entry.endsWith("; FUNCTION"))) {
            return List.of(use(directory, Pass.OBJECTS));
        }
        return List.of(
                "--use-list=" + Files.write(directory.resolve("head"), head),
                "--use-list=" + Files.write(directory.resolve("tail"), entries.subList(head.size(), entries.size())));
    }

    /** @param entry the type, schema, name and owner of an entry, with spaces between them */
    static Pass pass(String entry, ImportOptions options) {
        if (NEVER.matcher(entry).matches() || isExcluded(entry, options)) {
            return Pass.NEVER;
        }
        if (entry.startsWith("ACL ") || entry.startsWith("DEFAULT ACL ")) {
            return Pass.PRIVILEGES;
        }
        return LAST.matcher(entry).matches() ? Pass.LAST : Pass.OBJECTS;
    }

    private static boolean isExcluded(String entry, ImportOptions options) {
        Matcher extension = EXTENSION.matcher(entry);
        return extension.matches()
                && (options.excludedExtensions().contains(extension.group(1))
                        || TargetFacts.PROVIDER_EXTENSIONS.contains(extension.group(1)));
    }
}
