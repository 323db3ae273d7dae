package io.spg99.control.table;

import io.spg99.base.text.Quoting;
import io.spg99.catalog.database.TableRestore;
import io.spg99.control.job.GatewayTunnel;
import io.spg99.control.job.JobFailure;
import io.spg99.control.job.OwnerSession;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Creates and fills the copy in one transaction, which changes and locks no existing table. */
public final class TableCopy {

    /**
     * Both names are as the user has typed them.
     *
     * @param allowPublished the copy may become part of a publication of all tables or of its schema
     */
    public record Request(String table, Optional<String> newName, boolean allowPublished) {}

    /** The commit was sent, and its answer was lost. */
    public static final class OutcomeUnknown extends RuntimeException {
        private OutcomeUnknown(String table) {
            super("the connection was lost during the commit: if " + table + " exists, it is complete");
        }
    }

    /** Undoes what default privileges have granted on the copy and its sequences. */
    private static final String REVOCATIONS = """
            SELECT DISTINCT format('REVOKE ALL ON %s FROM %s CASCADE', c.oid::regclass,
              coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'))
            FROM pg_class c, aclexplode(relacl), (VALUES (?::regclass)) new (copy)
            WHERE grantee <> relowner AND (c.oid = copy OR relkind = 'S' AND c.oid IN (
              SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid = copy))""";

    private static final String HAS_ROW_SECURITY = """
            SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relrowsecurity AND (c.oid = ?::oid OR nspname = ? AND relname = ?)""";

    private final OwnerSession source;
    private final OwnerSession target;
    private final OldTable old;
    private final TableName copy;
    private final CopyOmissions omissions = new CopyOmissions();

    private TableCopy(OwnerSession source, OwnerSession target, Request request) throws SQLException {
        this.source = source;
        this.target = target;
        this.old = OldTable.find(source, request.table());
        this.copy = request.newName().isPresent()
                ? old.name().renamed(target, request.newName().get())
                : old.name().unusedWith(target, "_restored");
    }

    /**
     * Blocks. It changes the branch, which must be a temporary one.
     *
     * @param begun runs once the transaction has begun, and may refuse the copy with an exception
     * @param complete does the same just before the commit
     */
    public static TableRestore.Result run(
            GatewayTunnel tunnel, String branch, String database, Request request, Runnable begun, Runnable complete)
            throws SQLException {
        try (OwnerSession source = OwnerSession.open(tunnel, branch);
                OwnerSession target = OwnerSession.open(tunnel, database)) {
            source.takeAllRights();
            return new TableCopy(source, target, request)
                    .restore(tunnel, branch, request.allowPublished(), begun, complete);
        }
    }

    private TableRestore.Result restore(
            GatewayTunnel tunnel, String branch, boolean allowPublished, Runnable begun, Runnable complete)
            throws SQLException {
        String shown = copy.shown(target);
        target.execute("BEGIN");
        List<OldColumn> columns = OldColumn.forCopy(old, source, target, omissions);
        omissions.addNeverCopied(source, old);
        create(columns, shown);
        begun.run();
        if (!allowPublished) {
            refusePublications();
        }
        long rows =
                RowStream.copy(tunnel, branch, selectAll(columns), target.copyIn("COPY " + copy.sql() + " FROM STDIN"));
        new TableParts(source, target, copy, omissions).copyFrom(old);
        target.execute("ANALYZE " + copy.sql());
        restrictAccess();
        complete.run();
        commit(shown);
        return new TableRestore.Result(shown, rows, omissions.list());
    }

    private void create(List<OldColumn> columns, String shown) throws SQLException {
        try {
            target.execute("CREATE SCHEMA IF NOT EXISTS " + Quoting.identifier(copy.schema()));
            target.execute(columns.stream()
                    .map(OldColumn::definition)
                    .collect(Collectors.joining(", ", "CREATE TABLE " + copy.sql() + " (", ")")));
        } catch (SQLException e) {
            // These codes mean a unique violation in the system catalogs, or a lock timeout.
            boolean isRace = Set.of("23505", "55P03").contains(String.valueOf(e.getSQLState()));
            throw new JobFailure("cannot create %s: %s"
                    .formatted(shown, isRace ? "another session uses that name; try again" : OwnerSession.reason(e)));
        }
        // Default privileges can also take rights from the owner.
        target.execute("GRANT ALL ON " + copy.sql() + " TO CURRENT_USER");
    }

    /** Without logical replication, as in a new branch, a publication can have no subscriber. */
    private void refusePublications() throws SQLException {
        List<String> publications = target.texts(
                "SELECT pubname FROM pg_publication_tables WHERE schemaname = ? AND tablename = ?"
                        + " AND current_setting('wal_level') = 'logical' LIMIT 1",
                copy.schema(),
                copy.name());
        if (!publications.isEmpty()) {
            throw new JobFailure("the publication " + publications.getFirst() + " would send the restored rows to its"
                    + " subscribers, which stop if they lack the table: field \"allow_published\" permits that");
        }
    }

    /** Prepares the branch, and returns the query for the columns that COPY expects. */
    private String selectAll(List<OldColumn> columns) throws SQLException {
        if (old.rowSecurity()) {
            source.execute("ALTER TABLE " + old.name().sql() + " DISABLE ROW LEVEL SECURITY");
        }
        return columns.stream()
                .filter(column -> !column.isGenerated())
                .map(column -> Quoting.identifier(column.name()))
                .collect(Collectors.joining(
                        ", ",
                        "SELECT ",
                        (old.hasParts() ? " FROM " : " FROM ONLY ") + old.name().sql()));
    }

    private void restrictAccess() throws SQLException {
        // Members of pg_read_all_data need no grant. Row security without a policy hides the rows from them.
        if (old.rowSecurity()
                || target.hasRows(
                        HAS_ROW_SECURITY,
                        old.oid(),
                        old.name().schema(),
                        old.name().name())) {
            target.execute("ALTER TABLE " + copy.sql() + " ENABLE ROW LEVEL SECURITY");
        }
        for (String revocation : target.texts(REVOCATIONS, copy.sql())) {
            target.execute(revocation);
        }
    }

    private void commit(String shown) throws SQLException {
        try {
            target.execute("COMMIT");
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).matches("(08|57|58)...")) {
                throw new OutcomeUnknown(shown);
            }
            throw e;
        }
    }
}
