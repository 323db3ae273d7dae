package io.spg99.pageserver.prepare;

import io.spg99.base.text.Quoting;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * The tenant's database in the server of a seal. The superuser's session only reads and changes catalogs. Whatever can
 * run the tenant's code gets a {@link TenantSession}, which never logs in as a superuser. All methods block.
 */
final class PrivateDatabase implements AutoCloseable {

    /** This role exists only during {@link #maintain}. Tenants cannot create a role with this prefix. */
    static final String MAINTAINER = "spg99_maintainer";

    /** A session drops its temporary tables and reports its counts of changed rows before it leaves this list. */
    private static final String AWAIT_OTHER_SESSIONS = """
            DO $$ BEGIN
              WHILE EXISTS (SELECT FROM pg_stat_activity
                            WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()) LOOP
                PERFORM pg_sleep(0.002), pg_stat_clear_snapshot();
              END LOOP;
            END $$""";

    @FunctionalInterface
    interface Work {
        void run(TenantSession session) throws IOException, SQLException;
    }

    private final Path socket;
    private final String name;
    private final Duration limit;
    private final Connection superuser;

    /** @param limit of each login and each statement */
    PrivateDatabase(Path socket, String name, Duration limit) throws SQLException {
        this.socket = socket;
        this.name = name;
        this.limit = limit;
        this.superuser = AgentSession.open(socket, name, "", limit);
    }

    /** Returns when the session's process has finished. */
    void runAs(String role, String options, Work work) throws IOException, SQLException {
        try (TenantSession session = TenantSession.open(socket, name, role, options, limit)) {
            work.run(session);
        }
        execute(AWAIT_OTHER_SESSIONS);
    }

    /**
     * Runs as a role that may vacuum, analyze and refresh every relation, which the owner may not. PostgreSQL evaluates
     * index expressions and views with the rights of the relation's owner.
     */
    void maintain(Work work) throws IOException, SQLException {
        execute("""
                CREATE ROLE %1$s LOGIN IN ROLE pg_maintain, pg_read_all_data;
                ALTER ROLE %1$s SET event_triggers = off;
                GRANT CONNECT ON DATABASE %2$s TO %1$s""".formatted(MAINTAINER, Quoting.identifier(name)));
        runAs(MAINTAINER, "-c search_path=pg_catalog -c vacuum_cost_delay=0", work);
        execute("DROP OWNED BY %1$s; DROP ROLE %1$s".formatted(MAINTAINER));
    }

    void execute(String sql) throws SQLException {
        AgentStatements.execute(superuser, sql);
    }

    List<String> column(String query) throws SQLException {
        return AgentStatements.column(superuser, query);
    }

    @Override
    public void close() throws SQLException {
        superuser.close();
    }
}
