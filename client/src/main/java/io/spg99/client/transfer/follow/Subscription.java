package io.spg99.client.transfer.follow;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.FunctionPaths;
import io.spg99.client.transfer.OwnerInheritance;
import io.spg99.client.transfer.follow.ImportNotes.Suspension;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The subscription of an import, in the database that follows. */
final class Subscription implements AutoCloseable {

    /**
     * A worker cannot write to a table whose policies apply to its owner. A trigger that fires for a worker has fired
     * at the source already, and its changes arrive by replication. Two settings would keep a worker from reading
     * values.
     */
    private static final String SUSPENSIONS = """
            SELECT format('ALTER TABLE ONLY %s NO FORCE ROW LEVEL SECURITY', oid::regclass),
                   format('ALTER TABLE ONLY %s FORCE ROW LEVEL SECURITY', oid::regclass)
            FROM pg_class WHERE relkind = 'r' AND relforcerowsecurity AND pg_has_role(relowner, 'USAGE')
            UNION ALL
            SELECT format('ALTER TABLE ONLY %s DISABLE TRIGGER %I', c.oid::regclass, tgname),
                   format('ALTER TABLE ONLY %s ENABLE %s TRIGGER %I', c.oid::regclass,
                       CASE tgenabled WHEN 'A' THEN 'ALWAYS' ELSE 'REPLICA' END, tgname)
            FROM pg_trigger JOIN pg_class c ON c.oid = tgrelid
            WHERE relkind = 'r' AND tgenabled IN ('A', 'R') AND NOT tgisinternal AND pg_has_role(relowner, 'USAGE')
            UNION ALL
            SELECT format('%s SET %s = %s', owner, name, value), format('%s RESET %s', owner, name)
            FROM (VALUES ('xmloption', 'content'), ('array_nulls', 'on')) settings (name, value),
                format('ALTER ROLE CURRENT_USER IN DATABASE %I', current_database()) owner""";

    private final Connection connection;
    private final String name;

    Subscription(Endpoint target, SourceObjects objects) throws SQLException {
        this.connection = target.connect();
        try {
            String existing = "SELECT subname FROM pg_subscription WHERE subname::text = ANY (?)";
            this.name = SmallQueries.strings(connection, existing, objects.possibleNames()).stream()
                    .findFirst()
                    .orElse(objects.name());
        } catch (SQLException e) {
            SmallQueries.abort(connection);
            throw e;
        }
    }

    SourceObjects objects() {
        return new SourceObjects(name);
    }

    /** Returns a session in the database that follows. */
    Connection connection() {
        return connection;
    }

    /** Checks that the platform can log in to the source. It changes nothing on either side. */
    void probe(Endpoint source) {
        try {
            begin();
            SmallQueries.execute(connection, creation(source, "enabled = false"));
            connection.rollback();
            connection.setAutoCommit(true);
        } catch (SQLException e) {
            throw TransferFailure.of("nothing was changed at " + source + ", because the platform cannot use it", e);
        }
    }

    /** Begins to follow from the slot, which must exist. */
    void create(Endpoint source, List<String> excludedSchemas, SourceSchema schema, SourceBaseline baseline)
            throws SQLException {
        List<Suspension> suspensions =
                SmallQueries.list(connection, SUSPENSIONS, row -> new Suspension(row.getString(1), row.getString(2)));
        FunctionPaths.needed(connection).forEach(loan -> suspensions.add(new Suspension(loan.give(), loan.takeBack())));
        ImportNotes notes = new ImportNotes(excludedSchemas, schema, suspensions, baseline);
        begin();
        executeAll(notes.suspensions().stream().map(Suspension::off).toList());
        SmallQueries.execute(connection, creation(source, "enabled = true"));
        SmallQueries.execute(connection, comment(notes));
        if (SmallQueries.number(connection, "SELECT count(*) FROM pg_subscription_rel")
                != baseline.storage().size()) {
            throw new TransferFailure("the platform does not find the publication's tables at " + source
                    + ": that address must name the same server for the platform as for this machine");
        }
        commit();
    }

    private String creation(Endpoint source, String option) {
        return "CREATE SUBSCRIPTION %s CONNECTION %s PUBLICATION %s WITH (create_slot = false, copy_data = false, %s)"
                .formatted(name, Quoting.literal(conninfo(source)), name, option);
    }

    /** The source's sessions get the subscription's name as their application name. */
    private static String conninfo(Endpoint source) {
        Map<String, String> parameters = new TreeMap<>(source.parameters());
        parameters.remove("application_name");
        parameters.remove("sslrootcert");
        if ("system".equals(source.parameters().get("sslrootcert"))) {
            parameters.put("sslrootcert", "system");
        } else if (source.parameters().containsKey("sslrootcert")) {
            // The platform lacks that file. The source proves instead that it knows the password; see FollowCheck.
            parameters.put("channel_binding", "require");
        }
        return new Endpoint(parameters).conninfo() + " password="
                + Quoting.conninfo(source.password().orElse(""));
    }

    void connectTo(Endpoint source) throws SQLException {
        SmallQueries.inTransaction(connection, List.of(alter("CONNECTION " + Quoting.literal(conninfo(source)))));
    }

    boolean exists() throws SQLException {
        return !column("subname").isEmpty();
    }

    /** Returns the source with its password. It is empty without a subscription, and after a recovery. */
    Optional<Endpoint> source() throws SQLException {
        begin();
        // PostgreSQL hides this column even from the subscription's owner.
        SmallQueries.execute(connection, "SET LOCAL ROLE pg_read_all_data");
        List<String> found = column("subconninfo");
        commit();
        return found.stream().filter(text -> !text.isEmpty()).findFirst().map(text -> Endpoint.parse(text, Map.of()));
    }

    ImportNotes notes() throws SQLException {
        return ImportNotes.parse(String.join("", column("coalesce(obj_description(oid, 'pg_subscription'), '')")));
    }

    void store(ImportNotes notes) throws SQLException {
        SmallQueries.inTransaction(connection, List.of(comment(notes)));
    }

    private String comment(ImportNotes notes) {
        return "COMMENT ON SUBSCRIPTION " + name + " IS " + Quoting.literal(notes.text());
    }

    /** Stops following, turns on what was suspended, and takes from the owner what only following has needed. */
    void pause(ImportNotes notes, OwnerInheritance inheritance) throws SQLException {
        List<String> statements = new ArrayList<>(List.of(alter("DISABLE")));
        notes.suspensions().forEach(suspension -> statements.add(suspension.on()));
        statements.addAll(inheritance.statements(connection));
        SmallQueries.inTransaction(connection, statements);
    }

    /** Undoes the pause of a cutover that was interrupted. */
    void resume(ImportNotes notes) throws SQLException {
        if (column("subenabled::text").contains("false")) {
            OwnerInheritance.takeAll(connection);
            List<String> statements = new ArrayList<>(List.of(alter("ENABLE")));
            notes.suspensions().forEach(suspension -> statements.add(suspension.off()));
            SmallQueries.inTransaction(connection, statements);
        }
    }

    void disable() throws SQLException {
        if (column("subenabled::text").contains("true")) {
            SmallQueries.inTransaction(connection, List.of(alter("DISABLE")));
        }
    }

    /** Does not connect to the source. The subscription must be disabled. */
    void drop() throws SQLException {
        if (exists()) {
            SmallQueries.inTransaction(
                    connection, List.of(alter("SET (slot_name = NONE)"), "DROP SUBSCRIPTION " + name));
        }
    }

    private String alter(String change) {
        return "ALTER SUBSCRIPTION " + name + " " + change;
    }

    private List<String> column(String expression) throws SQLException {
        return SmallQueries.strings(
                connection, "SELECT " + expression + " FROM pg_subscription WHERE subname = ?", name);
    }

    /** The database's event triggers must not see these statements. */
    private void begin() throws SQLException {
        connection.setAutoCommit(false);
        SmallQueries.execute(connection, "SET LOCAL session_replication_role = replica");
    }

    private void commit() throws SQLException {
        connection.commit();
        connection.setAutoCommit(true);
    }

    private void executeAll(List<String> statements) throws SQLException {
        for (String statement : statements) {
            SmallQueries.execute(connection, statement);
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
