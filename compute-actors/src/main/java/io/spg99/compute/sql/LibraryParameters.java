package io.spg99.compute.sql;

import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Lets the owner set those parameters of preloaded libraries that PostgreSQL keeps for superusers, and that are safe. */
public final class LibraryParameters {

    /**
     * The library spg99_preload has the same prefixes. TimescaleDB defines its parameter for a restore only when a
     * session first uses the extension.
     */
    private static final String MISSING = """
            SELECT format('GRANT SET ON PARAMETER %s TO %s', string_agg(name, ', '), member::regrole)
            FROM (SELECT name FROM pg_settings WHERE context = 'superuser' AND name ~ '^(pgaudit|auto_explain)\\.'
                  UNION ALL
                  SELECT 'timescaledb.restoring' FROM pg_settings WHERE name = 'timescaledb.disable_load') AS safe,
                 pg_auth_members
            WHERE roleid = 'pg_create_subscription'::regrole AND NOT has_parameter_privilege(member, name, 'SET')
            GROUP BY member""";

    private LibraryParameters() {}

    /** The grants outlast a library, so that the owner can still reset what it has stored. Blocks. */
    public static void grant(Connection agent, List<String> libraries) throws SQLException {
        if (!libraries.isEmpty()) {
            for (String grant : AgentStatements.column(agent, MISSING)) {
                AgentStatements.execute(agent, grant);
            }
        }
    }
}
