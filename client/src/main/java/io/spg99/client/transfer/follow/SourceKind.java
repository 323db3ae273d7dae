package io.spg99.client.transfer.follow;

import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Whether a source is a database of SPG99, whose clients are at a Gateway and whose server comes and goes. */
enum SourceKind {
    /**
     * Only a privileged role sees the type of another's session, so senders of WAL and the scheduler of pg_cron are also
     * recognized without it.
     */
    POSTGRESQL("""
            SELECT usename::text, pid, application_name FROM pg_stat_activity
            WHERE datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
                AND coalesce(backend_type ~ '^(client backend|logical replication .*|pg_cron)$', true)"""),

    /** Jobs and subscriptions do not pass the Gateway. */
    SPG99("""
            SELECT * FROM json_to_recordset(current_setting('spg99.clients')::json)
                AS client (role text, process int, application text)
            UNION ALL
            SELECT usename::text, pid, application_name FROM pg_stat_activity
            WHERE usesysid IS NOT NULL AND (application_name = 'pg_cron'
                OR backend_type ~ '^logical replication .*worker$' OR pid IN (SELECT pid FROM pg_stat_subscription))""");

    private final String sessions;

    SourceKind(String sessions) {
        this.sessions = sessions;
    }

    static SourceKind of(Connection source) throws SQLException {
        return has(source, "spg99.read_only") ? SPG99 : POSTGRESQL;
    }

    /** Release 0.6.0 cannot, so its pooled clients could go on writing after a cutover. */
    boolean listsClients(Connection source) throws SQLException {
        return this == POSTGRESQL || has(source, "spg99.clients");
    }

    private static boolean has(Connection source, String parameter) throws SQLException {
        return SmallQueries.number(source, "SELECT (current_setting(?, true) <> '' IS TRUE)::int", parameter) == 1;
    }

    /** Describes the clients that could still write, because a session keeps the defaults that it began with. */
    List<String> clients(Connection source, SourceObjects objects, List<String> ignoredRoles) throws SQLException {
        String query = """
            SELECT role || coalesce(' (' || nullif(concat_ws(', ', 'process ' || pid, nullif(application, '')), '') || ')', '')
            FROM (%s) session (role, pid, application)
            WHERE NOT EXISTS (SELECT FROM pg_stat_replication sender WHERE sender.pid = session.pid)
                AND application NOT IN ('spg99 import', 'pg_cron scheduler', ?) AND role <> ALL (?)
            ORDER BY pid, 1""".formatted(sessions);
        return SmallQueries.strings(source, query, objects.name(), ignoredRoles);
    }
}
