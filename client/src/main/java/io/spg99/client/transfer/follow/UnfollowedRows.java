package io.spg99.client.transfer.follow;

import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.Checksum;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Table;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyOut;

/** Copies the tables again that replication does not carry. Nothing may write to the source meanwhile. */
final class UnfollowedRows {

    private static final String JOBS = "cron.job";
    private static final String RUNS = "cron.job_run_details";

    /** The tables whose rows an extension has asked pg_dump to copy, each with the WHERE clause of those rows. */
    private static final String OF_EXTENSIONS = """
            SELECT c.oid::regclass::text, condition
            FROM pg_extension, unnest(extconfig, extcondition) AS config (relation, condition)
                JOIN pg_class c ON c.oid = relation JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind = 'r' AND\s""";

    private static final String COLUMNS = """
            SELECT coalesce('(' || string_agg(quote_ident(attname), ', ' ORDER BY attnum) || ')', '') FROM pg_attribute
            WHERE attrelid = ?::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''""";

    /** The history of jobs can be long, and a run that has ended never changes. */
    private static final String FIRST_OPEN_RUN = """
            SELECT coalesce(min(runid) FILTER (WHERE status NOT IN ('succeeded', 'failed')), max(runid) + 1, 0)
            FROM cron.job_run_details""";

    /** Each side has its own WHERE clause, because two versions of an extension can bring other rows. */
    private record Rows(String table, String atSource, String here) {}

    private final Connection source;
    private final Connection target;
    private final ImportOptions options;

    /** The target's forced policies and the triggers that fire for a replica must be suspended. */
    UnfollowedRows(Connection source, Connection target, ImportOptions options) {
        this.source = source;
        this.target = target;
        this.options = options;
    }

    /** Renews the unlogged tables and those of extensions, apart from pg_cron's. Returns the ones that differed. */
    List<String> renew() throws SQLException {
        List<Rows> all = new ArrayList<>();
        FollowCheck.relations(source, options, "c.relkind = 'r' AND c.relpersistence = 'u'")
                .forEach(table -> all.add(new Rows(table, "", "")));
        // Only the target still tells which extensions were excluded.
        Map<String, String> arrived = ofExtensions(target);
        ofExtensions(source).forEach((table, condition) -> {
            String here = arrived.get(table);
            if (here != null && !table.equals(JOBS) && !table.equals(RUNS)) {
                all.add(new Rows(table, condition, here));
            }
        });
        List<String> renewed = new ArrayList<>();
        for (Rows rows : all) {
            if (!areEqual(source, target, rows)) {
                replace(rows);
                if (!areEqual(source, target, rows)) {
                    throw new TransferFailure("%s differs from the source's although it was copied again: stop what"
                                    .formatted(rows.table())
                            + " writes to it, and repeat the cutover");
                }
                renewed.add(rows.table());
            }
        }
        return renewed;
    }

    /** Replaces the jobs of pg_cron and adds their new runs. The import changes some jobs, so they are not compared. */
    void renewJobs() throws SQLException {
        replace(new Rows(JOBS, "", ""));
        String open = "WHERE runid >= " + SmallQueries.number(target, FIRST_OPEN_RUN);
        replace(new Rows(RUNS, open, open));
    }

    /** Whether a table or a materialized view has the same rows on both sides. */
    static boolean areEqual(Connection source, Connection target, String relation) throws SQLException {
        return areEqual(source, target, new Rows(relation, "", ""));
    }

    private static boolean areEqual(Connection source, Connection target, Rows rows) throws SQLException {
        String query = Checksum.forSource(source).ofRelation(source, rows.table());
        Table table = Table.named(rows.table());
        return table.query(source, query + rows.atSource(), row -> row.getString(1))
                .equals(table.query(target, query + rows.here(), row -> row.getString(1)));
    }

    private Map<String, String> ofExtensions(Connection database) throws SQLException {
        return SmallQueries.list(
                        database,
                        OF_EXTENSIONS + options.copiedSchema(),
                        row -> Map.entry(row.getString(1), row.getString(2)))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private void replace(Rows rows) throws SQLException {
        String table = rows.table();
        String columns = SmallQueries.text(source, COLUMNS, table);
        String selected = rows.atSource().isBlank()
                ? table + " " + columns
                : "(SELECT %s FROM ONLY %s %s)"
                        .formatted(columns.substring(1, columns.length() - 1), table, rows.atSource());
        target.setAutoCommit(false);
        try {
            // Foreign keys and triggers have done their work at the source.
            SmallQueries.execute(
                    target,
                    "SET LOCAL session_replication_role = replica; SET LOCAL xmloption = content;"
                            + " SET LOCAL array_nulls = on; DELETE FROM ONLY %s %s".formatted(table, rows.here()));
            CopyIn in = target.unwrap(PGConnection.class)
                    .getCopyAPI()
                    .copyIn("COPY %s %s FROM STDIN".formatted(table, columns));
            CopyOut out =
                    source.unwrap(PGConnection.class).getCopyAPI().copyOut("COPY %s TO STDOUT".formatted(selected));
            for (byte[] row = out.readFromCopy(); row != null; row = out.readFromCopy()) {
                in.writeToCopy(row, 0, row.length);
            }
            in.endCopy();
        } catch (SQLException e) {
            throw TransferFailure.of(
                    "there is no cutover, because replication does not carry %s and it cannot be copied again"
                            .formatted(table),
                    e);
        }
        target.commit();
        target.setAutoCommit(true);
    }
}
