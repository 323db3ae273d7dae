package io.spg99.client.transfer.export;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.ExportedRoles;
import io.spg99.client.transfer.SourceSettings.Setting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Stores in the temporary branch, as properties of its database, what pg_dump would otherwise leave out. */
final class DumpedProperties {

    /** The settings that another server takes from its machine, and those that roles have for all databases. */
    private static final String SETTINGS = """
            WITH stored AS (
                SELECT setrole, setdatabase, split_part(pair, '=', 1) AS name, substr(pair, strpos(pair, '=') + 1) AS value
                FROM pg_db_role_setting, unnest(setconfig) pair
                WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
                UNION ALL
                SELECT 0, 0, * FROM (VALUES ('TimeZone', 'UTC'), ('DateStyle', 'ISO, MDY'), ('lc_monetary', 'C'),
                    ('lc_numeric', 'C'), ('lc_time', 'C'), ('default_text_search_config', 'pg_catalog.english')) defaults)
            SELECT rolname, name, value FROM stored s LEFT JOIN pg_roles r ON r.oid = setrole
            WHERE setdatabase = 0 AND coalesce(rolname, '') !~ '^spg99_' AND NOT EXISTS (
                SELECT FROM stored WHERE setdatabase <> 0 AND setrole = s.setrole AND lower(name) = lower(s.name))
            ORDER BY setrole""";

    private static final String COMMENT = "SELECT coalesce(shobj_description(oid, 'pg_database'), '')"
            + " FROM pg_database WHERE datname = current_database()";

    private DumpedProperties() {}

    /** @param roles from {@link ExportedRoles#write} */
    static void store(Connection connection, Endpoint branch, String roles) throws SQLException {
        String database = "DATABASE " + Quoting.identifier(branch.database());
        List<String> statements = new ArrayList<>();
        for (Setting setting : SmallQueries.list(
                connection,
                SETTINGS,
                row -> new Setting(Optional.ofNullable(row.getString(1)), row.getString(2), row.getString(3)))) {
            // If the owner is the only role, its settings can be the database's, and another server needs no such role.
            String subject = setting.role()
                    .filter(role -> !roles.isEmpty())
                    .map(role -> "ROLE " + Quoting.identifier(role) + " IN " + database)
                    .orElse(database);
            statements.add(
                    "ALTER %s SET %s TO %s".formatted(subject, Quoting.identifier(setting.name()), setting.sqlValue()));
        }
        if (!roles.isEmpty()) {
            String comment = (SmallQueries.text(connection, COMMENT) + "\n\n" + roles).stripLeading();
            statements.add("COMMENT ON " + database + " IS " + Quoting.literal(comment));
        }
        SmallQueries.inTransaction(connection, statements);
    }
}
