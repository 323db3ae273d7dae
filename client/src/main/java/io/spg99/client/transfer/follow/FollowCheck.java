package io.spg99.client.transfer.follow;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds what keeps a source from being followed, and what following does not carry. It changes nothing. */
final class FollowCheck {

    /** A condition for the tables {@code c} that can be published. */
    static final String PUBLISHED = "c.relkind = 'r' AND c.relpersistence = 'p'";

    /** A condition for the index {@code i} that is the replica identity of {@code c}. A deferrable key is none. */
    private static final String IDENTITY = "i.indrelid = c.oid AND i.indisvalid AND i.indimmediate"
            + " AND CASE c.relreplident WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident END";

    private static final String COLUMN = "SELECT FROM pg_attribute a WHERE attrelid = c.oid AND NOT attisdropped";

    private static final String WITHOUT_EQUALITY = "json|xml|point|polygon|box|line|lseg|path|circle";

    /** The temporary slot and the lasting one exist together for a moment. */
    private static final int SLOTS_NEEDED = 2;

    private final Connection connection;
    private final Endpoint source;
    private final ImportOptions options;
    private final List<ImportFinding> findings = new ArrayList<>();

    private FollowCheck(Connection connection, Endpoint source, ImportOptions options) {
        this.connection = connection;
        this.source = source;
        this.options = options;
    }

    /** @param refusal why the platform's operator does not allow the source's address */
    static List<ImportFinding> run(Endpoint source, ImportOptions options, Optional<String> refusal) {
        try (Connection connection = source.connect()) {
            FollowCheck check = new FollowCheck(connection, source, options);
            refusal.ifPresent(reason -> check.block("address", "The platform cannot follow it: " + reason + ".", ""));
            check.login();
            check.server();
            check.privileges();
            check.identities();
            check.notCarried();
            return List.copyOf(check.findings);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the catalogs of " + source, e);
        }
    }

    /** Returns the names of the copied relations {@code c} that meet a condition. */
    static List<String> relations(Connection source, ImportOptions options, String condition) throws SQLException {
        return SmallQueries.strings(
                source,
                "SELECT c.oid::regclass::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
                        + " WHERE %s AND %s AND %s ORDER BY 1"
                                .formatted(
                                        options.copiedSchema(),
                                        SmallQueries.outsideExtensions("pg_class", "c.oid"),
                                        condition));
    }

    private void login() {
        Map<String, String> given = source.parameters();
        if (source.password().orElse("").isEmpty()) {
            block(
                    "access",
                    "The connection string has no password, and a subscription must log in with one.",
                    "Give the role a password, and let the source's pg_hba.conf ask for it.");
        }
        boolean verifies = given.getOrDefault("sslmode", "").startsWith("verify") || given.containsKey("sslrootcert");
        if ((verifies && !"system".equals(given.get("sslrootcert")))
                || given.containsKey("sslcert")
                || given.containsKey("sslkey")) {
            block(
                    "access",
                    "The connection needs a certificate file, which the platform does not have.",
                    "Use sslrootcert=system, or sslmode=require, which does not verify the source.");
        }
    }

    private void server() throws SQLException {
        String level = SmallQueries.text(connection, "SELECT current_setting('wal_level')");
        if (!level.equals("logical")) {
            block(
                    "wal_level",
                    "The source has wal_level = %s, and following needs logical.".formatted(level),
                    "Set wal_level = logical (on RDS, rds.logical_replication = 1), and restart the source.");
        }
        if (SmallQueries.number(connection, "SELECT pg_is_in_recovery()::int") == 1) {
            block("access", "The source is a standby, which cannot create a publication.", "Name its primary.");
        }
        String free = "SELECT current_setting('max_replication_slots')::int - count(*) FROM pg_replication_slots";
        if (SmallQueries.number(connection, free) < SLOTS_NEEDED) {
            block(
                    "slot",
                    "The source has fewer than %d free replication slots.".formatted(SLOTS_NEEDED),
                    "Raise max_replication_slots, or drop slots that nothing reads.");
        }
        findings.addAll(ImportFinding.about(
                SmallQueries.strings(
                        connection,
                        "SELECT slot_name FROM pg_replication_slots WHERE starts_with(slot_name, ?) AND NOT active",
                        SourceObjects.PREFIX),
                WARNING,
                "slot",
                "These slots of earlier imports are not in use, and keep WAL at the source",
                "If their databases are gone, remove each with pg_drop_replication_slot and DROP PUBLICATION."));
    }

    /** Providers grant replication in ways of their own, so only a login can tell. */
    private void privileges() throws SQLException {
        try {
            StartingPoint.connect(source).close();
        } catch (TransferFailure e) {
            block(
                    "privilege",
                    "The source refuses a replication connection: " + e.getMessage() + ".",
                    "The role needs REPLICATION (on RDS, rds_replication), and max_wal_senders must have room.");
        }
        if (SmallQueries.number(connection, "SELECT has_database_privilege(current_database(), 'CREATE')::int") == 0) {
            block("privilege", "The role may not create a publication.", "Grant it CREATE on the source's database.");
        }
        ReadOnlySource.obstacle(connection)
                .ifPresent(advice -> findings.add(new ImportFinding(
                        WARNING, "privilege", "The role does not own the source's database.", advice)));
        about(
                PUBLISHED + " AND NOT pg_has_role(c.relowner, 'USAGE')",
                BLOCKER,
                "privilege",
                "Only a table's owner can publish it, and the role does not own these",
                "Connect as their owner, or grant their owner's role to this one.");
    }

    private void identities() throws SQLException {
        about(
                PUBLISHED + " AND c.relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index i WHERE " + IDENTITY + ")",
                BLOCKER,
                "identity",
                "These tables have no replica identity, so publishing them would make the source refuse their updates"
                        + " and deletes",
                "Add a primary key, or run ALTER TABLE ... REPLICA IDENTITY FULL at the source.");
        about(
                PUBLISHED + " AND c.relreplident = 'f'"
                        + " AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary"
                        + " AND indimmediate)"
                        + " AND EXISTS (" + COLUMN
                        + " AND atttypid::regtype::text ~ '^(" + WITHOUT_EQUALITY + ")(\\[\\])*$')",
                WARNING,
                "identity",
                "These tables have no primary key and a column that cannot be compared, such as json, so an update or a"
                        + " delete in them ends the following",
                "Add a primary key, unless rows are only inserted.");
        if (connection.getMetaData().getDatabaseMajorVersion() >= MajorVersions.REFUSES_GENERATED_IDENTITY) {
            about(
                    PUBLISHED + " AND EXISTS (" + COLUMN + " AND attgenerated <> '' AND (c.relreplident = 'f' OR EXISTS"
                            + " (SELECT FROM pg_index i WHERE " + IDENTITY + " AND attnum = ANY (i.indkey))))",
                    BLOCKER,
                    "identity",
                    "The replica identity of these tables has a generated column, so publishing them would make the"
                            + " source refuse their updates and deletes",
                    "Give them a primary key of ordinary columns as their replica identity.");
        }
    }

    private void notCarried() throws SQLException {
        about(
                "(c.relkind = 'm' OR c.relkind = 'r' AND c.relpersistence = 'u')",
                NOTE,
                "follow",
                "Replication does not carry these unlogged tables and materialized views, so the cutover renews them",
                "Large ones lengthen its pause.");
        if (SmallQueries.number(connection, "SELECT count(*) FROM (SELECT FROM pg_largeobject_metadata LIMIT 1) found")
                > 0) {
            findings.add(new ImportFinding(
                    WARNING,
                    "follow",
                    "Large objects are copied once, and the cutover is refused if they have changed since.",
                    "Do not write them until the cutover, or import without --follow."));
        }
    }

    private void about(String condition, ImportFinding.Severity severity, String kind, String message, String advice)
            throws SQLException {
        findings.addAll(
                ImportFinding.about(relations(connection, options, condition), severity, kind, message, advice));
    }

    private void block(String kind, String message, String advice) {
        findings.add(new ImportFinding(BLOCKER, kind, message, advice));
    }
}
