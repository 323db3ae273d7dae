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

    /** The limit of {@code spg99_slots}. */
    private static final int SLOTS_OF_SPG99 = 16;

    private final Connection connection;
    private final SourceKind kind;
    private final Endpoint source;
    private final ImportOptions options;
    private final List<ImportFinding> findings = new ArrayList<>();

    private FollowCheck(Connection connection, Endpoint source, ImportOptions options) throws SQLException {
        this.connection = connection;
        this.kind = SourceKind.of(connection);
        this.source = source;
        this.options = options;
    }

    /** @param refusal why the new database may not connect to the source */
    static List<ImportFinding> run(Endpoint source, ImportOptions options, Optional<String> refusal) {
        try (Connection connection = source.connect()) {
            FollowCheck check = new FollowCheck(connection, source, options);
            refusal.ifPresent(reason -> check.block("address", "The platform cannot follow it: " + reason + ".", ""));
            check.login();
            if (check.kind == SourceKind.SPG99) {
                check.platform();
            } else {
                check.server();
            }
            check.forgottenSlots();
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
        if ((verifies && !"system".equals(given.get("sslrootcert")) && !canBindChannel())
                || given.containsKey("sslcert")
                || given.containsKey("sslkey")) {
            block(
                    "access",
                    "The connection needs a certificate file, which the platform does not have.",
                    "Use sslrootcert=system, or sslmode=require, which does not verify the source.");
        }
    }

    /**
     * {@code spg99 dsn} names the file of its CA. Channel binding also proves that no other server stands between, and
     * the platform's passwords are too long to be guessed from a login that such a server has seen.
     */
    private boolean canBindChannel() {
        if (kind != SourceKind.SPG99 || !"require".equals(source.parameters().get("sslmode"))) {
            return false;
        }
        try (Connection _ = source.with("channel_binding", "require").connect(Map.of())) {
            return true;
        } catch (SQLException | TransferFailure _) {
            return false;
        }
    }

    private String walLevel() throws SQLException {
        return SmallQueries.text(connection, "SELECT current_setting('wal_level')");
    }

    private void platform() throws SQLException {
        if (!kind.listsClients(connection)) {
            block(
                    "version",
                    "The source is on SPG99 0.6.0 or older, which cannot show its pooled clients to a cutover.",
                    "Upgrade that platform, or import without --follow.");
        }
        if (walLevel().equals("logical")) {
            replicationLogin("Use the owner's connection string, as 'spg99 dsn' prints it without options.");
        } else {
            block(
                    "wal_level",
                    "The source has logical replication off.",
                    "Run 'spg99 db set TENANT/%s --logical-replication on --wait' on its platform."
                            .formatted(SmallQueries.text(connection, "SELECT current_database()")));
        }
        String slots = "SELECT count(*) FROM pg_replication_slots WHERE database = current_database()";
        if (SmallQueries.number(connection, slots) >= SLOTS_OF_SPG99) {
            block("slot", "The source has no free replication slot.", "Drop a slot that nothing reads.");
        }
        if (!source.role().equals(source.user())) {
            findings.add(new ImportFinding(
                    WARNING,
                    "access",
                    "The login is temporary, and following stops when it ends.",
                    "Use the connection string that 'spg99 dsn' prints for a lasting key."));
        }
        findings.add(new ImportFinding(
                NOTE,
                "follow",
                "The source's history, restore points, labels and settings of 'spg99 db set' do not move.",
                "If it has allowed addresses, they must include the compute nodes of this platform."));
    }

    private void server() throws SQLException {
        String level = walLevel();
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
        replicationLogin("The role needs REPLICATION (on RDS, rds_replication), and max_wal_senders must have room.");
    }

    private void forgottenSlots() throws SQLException {
        findings.addAll(ImportFinding.about(
                SmallQueries.strings(
                        connection,
                        "SELECT slot_name FROM pg_replication_slots WHERE NOT active"
                                + " AND (starts_with(slot_name, ?) OR starts_with(slot_name, ?))",
                        SourceObjects.PREFIX,
                        SourceObjects.FORMER_PREFIX),
                WARNING,
                "slot",
                "These slots of earlier imports are not in use, and keep WAL at the source",
                "If their databases are gone, remove each with pg_drop_replication_slot and DROP PUBLICATION."));
    }

    /** Providers grant replication in ways of their own, so only a login can tell. */
    private void replicationLogin(String advice) throws SQLException {
        try {
            StartingPoint.connect(source).close();
        } catch (TransferFailure e) {
            block("privilege", "The source refuses a replication connection: " + e.getMessage() + ".", advice);
        }
    }

    private void privileges() throws SQLException {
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

    private void about(String condition, ImportFinding.Severity severity, String subject, String message, String advice)
            throws SQLException {
        findings.addAll(
                ImportFinding.about(relations(connection, options, condition), severity, subject, message, advice));
    }

    private void block(String subject, String message, String advice) {
        findings.add(new ImportFinding(BLOCKER, subject, message, advice));
    }
}
