package io.spg99.server.system;

import io.spg99.base.file.FileTree;
import io.spg99.catalog.schema.Migrations;
import io.spg99.catalog.sql.Queries;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.server.journal.JournalSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyManager;
import org.postgresql.copy.CopyOut;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates the journal and the catalog of an {@link EarlierJournal} into the system database. The migration is one
 * transaction, whose last statement records its completion, so an interrupted migration starts again from the
 * beginning. The old files are only read. They are deleted at the next start that finds the new ones in use.
 */
public final class CarryOver {

    private static final Logger LOG = LoggerFactory.getLogger(CarryOver.class);

    /** Marks in the system database that the migration is complete. */
    private static final String DONE = "catalog.carried_over";

    /** Lists the tables, each with the tables that it refers to. */
    private static final String TABLES = """
            SELECT format('%I.%I', n.nspname, c.relname),
                   (SELECT string_agg(format('%I', a.attname), ', ' ORDER BY a.attnum) FROM pg_attribute a
                    WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''),
                   (SELECT string_agg(format('%I.%I', rn.nspname, r.relname), ',') FROM pg_constraint k
                    JOIN pg_class r ON r.oid = k.confrelid JOIN pg_namespace rn ON rn.oid = r.relnamespace
                    WHERE k.conrelid = c.oid AND k.contype = 'f' AND k.confrelid <> c.oid)
            FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE c.relkind = 'r' AND n.nspname IN ('public', 'catalog')
            ORDER BY 1""";

    private static final String SEQUENCES = """
            SELECT format('%I.%I', schemaname, sequencename), last_value FROM pg_sequences
            WHERE schemaname IN ('public', 'catalog') AND last_value IS NOT NULL""";

    /** @param references the tables that must be filled before this one */
    private record Table(String name, String columns, Set<String> references) {}

    private final Path directory;
    private final String password;
    private final OsUser user;

    /** @param directory the earlier PostgreSQL's directory, which need not exist */
    public CarryOver(Path directory, String password, OsUser user) {
        this.directory = directory;
        this.password = password;
        this.user = user;
    }

    /** Blocks. */
    public void into(Connection system, PostgresBinaries binaries) throws IOException, SQLException {
        if (!Files.exists(directory.resolve("PG_VERSION"))) {
            return;
        }
        if (isDone(system)) {
            LOG.info("deleting the old journal, which was already migrated: directory={}", directory);
            FileTree.delete(directory);
            return;
        }
        LOG.info("migrating the journal and the catalog to the system database: directory={}", directory);
        try (EarlierJournal earlier = EarlierJournal.open(binaries, user, directory, password)) {
            carry(earlier.connection(), system);
        }
        LOG.info("the journal and the catalog were migrated");
    }

    private static boolean isDone(Connection system) throws SQLException {
        return Queries.one(system, "SELECT to_regclass(?) IS NOT NULL", Queries.FLAG, DONE);
    }

    static void carry(Connection from, Connection system) throws IOException, SQLException {
        JournalSchema.createTables(system);
        Migrations.run(system, Migrations.version(from));
        system.setAutoCommit(false);
        try (Statement statement = system.createStatement()) {
            List<Table> tables = inOrder(tables(from));
            for (Table table : tables) {
                statement.execute("TRUNCATE " + table.name() + " CASCADE");
            }
            for (Table table : tables) {
                LOG.info("migrated: table={} rows={}", table.name(), copy(table, from, system));
            }
            for (Map.Entry<String, Long> sequence : sequences(from).entrySet()) {
                statement.execute("SELECT setval('%s', %d)".formatted(sequence.getKey(), sequence.getValue()));
            }
            statement.execute("CREATE TABLE " + DONE + " AS SELECT now() AS at");
            system.commit();
        } catch (SQLException e) {
            system.rollback();
            throw e;
        } finally {
            system.setAutoCommit(true);
        }
    }

    private static List<Table> tables(Connection from) throws SQLException {
        return Queries.query(from, TABLES, row -> {
            String references = row.getString(3);
            return new Table(
                    row.getString(1), row.getString(2), references == null ? Set.of() : Set.of(references.split(",")));
        });
    }

    private static List<Table> inOrder(List<Table> tables) {
        Set<String> before = new TreeSet<>();
        List<Table> ordered = new ArrayList<>();
        while (ordered.size() < tables.size()) {
            Table next = tables.stream()
                    .filter(table -> !before.contains(table.name()) && before.containsAll(table.references()))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("tables refer to each other in a circle: " + tables));
            before.add(next.name());
            ordered.add(next);
        }
        return ordered;
    }

    private static long copy(Table table, Connection from, Connection to) throws SQLException {
        String columns = table.name() + " (" + table.columns() + ")";
        CopyManager source = from.unwrap(PGConnection.class).getCopyAPI();
        CopyManager target = to.unwrap(PGConnection.class).getCopyAPI();
        CopyOut out = source.copyOut("COPY " + columns + " TO STDOUT");
        CopyIn in = target.copyIn("COPY " + columns + " FROM STDIN");
        try {
            for (byte[] row = out.readFromCopy(); row != null; row = out.readFromCopy()) {
                in.writeToCopy(row, 0, row.length);
            }
            return in.endCopy();
        } finally {
            if (in.isActive()) {
                in.cancelCopy();
            }
        }
    }

    private static Map<String, Long> sequences(Connection from) throws SQLException {
        return Queries.map(from, SEQUENCES, row -> row.getLong(2));
    }
}
