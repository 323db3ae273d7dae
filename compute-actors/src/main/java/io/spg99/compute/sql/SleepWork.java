package io.spg99.compute.sql;

import io.spg99.compute.spec.GenerationSpec;
import io.spg99.storage.agent.AgentSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What the agent does in a writer before its sleep. It skips the work while the database is still {@link Settled}, and
 * then needs no session in the tenant's database. Steps on any thread may call it.
 */
public final class SleepWork implements AutoCloseable {

    /** The limit of each statement of a stop. The whole may take longer, as long as it makes progress. */
    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(5);

    /** A stop follows its maintenance within this time. It is short, because the session counts for a CONNECTION LIMIT. */
    private static final Duration TENANT_KEPT = Duration.ofMillis(500);

    /** A round that has written is followed by one that checks, because a late client could have written too. */
    private static final int ROUNDS = 2;

    /** A snapshot ends after the newest transaction that has ended. The age counts the IDs that were assigned since. */
    private static final String TRANSACTIONS = """
            SELECT pg_snapshot_xmin(now), pg_snapshot_xmax(now), age(xid(pg_snapshot_xmax(now)))
            FROM pg_current_snapshot() now""";

    private final GenerationSpec spec;
    private final Path pgdata;
    private final KeptSession agent;
    private final KeptSession tenant;
    private final Optional<Settled> maintainedAtStart;

    /** The last state that is known to have been settled. Only the next transaction ID says whether it still holds. */
    private volatile Optional<Settled> settled;

    /** The next transaction ID when idle maintenance has opened the session in the tenant's database. */
    private volatile OptionalLong openedAt = OptionalLong.empty();

    /** @param inherited the state in which the previous generation has ended, if it is known */
    public SleepWork(GenerationSpec spec, Path pgdata, KeptSession agent, Optional<Settled> inherited) {
        this.spec = spec;
        this.pgdata = pgdata;
        this.agent = agent;
        this.tenant = new KeptSession(agent.socket(), spec.databaseName(), OverdueMaintenance.OPTIONS, TENANT_KEPT);
        this.maintainedAtStart = inherited.filter(Settled::maintained);
        this.settled = inherited;
    }

    public Optional<Settled> settled() {
        return settled;
    }

    /** Runs the overdue maintenance while clients may still be connected. Blocks. */
    public void maintainWhileIdle() throws IOException, SQLException {
        OptionalLong next = agent.call(STATEMENT_LIMIT, SleepWork::nextXid);
        if (unchangedAt(next).filter(Settled::maintained).isEmpty()) {
            tenant.close();
            openedAt = next;
            OverdueMaintenance.run(spec, tenant, maintainedAtStart);
        }
    }

    /**
     * Ends the clients' sessions, and prepares a clean stop: at the next start, sequences continue without a gap and the
     * owner role can log in. Blocks.
     *
     * @param progress is called after each part of the work
     */
    public void settle(Runnable progress) throws IOException, SQLException {
        OptionalLong next = agent.call(STATEMENT_LIMIT, connection -> {
            StopPreparation.endClients(connection);
            return nextXid(connection);
        });
        if (!next.equals(openedAt)) {
            // A session keeps the database's settings from its login, and maintenance depends on them.
            tenant.close();
        }
        settleFrom(next, progress);
    }

    /** Runs the overdue maintenance after {@link #settle}, when the statistics have all that the clients did. Blocks. */
    public void maintainAtStop() throws IOException, SQLException {
        if (settled.filter(Settled::maintained).isPresent()) {
            return;
        }
        if (OverdueMaintenance.run(spec, tenant, maintainedAtStart)) {
            // A command can fail or leave its table overdue, so only a later look without a finding counts.
            settleFrom(agent.call(STATEMENT_LIMIT, SleepWork::nextXid), () -> {});
        } else {
            settled = settled.map(state -> new Settled(state.nextXid(), state.logins(), true));
        }
    }

    /** Closes the session in the tenant's database, unless a step uses it. */
    @Override
    public void close() {
        tenant.close();
    }

    private void settleFrom(OptionalLong first, Runnable progress) throws IOException, SQLException {
        settled = unchangedAt(first);
        OptionalLong next = first;
        for (int round = 1; round <= ROUNDS && settled.isEmpty(); round++) {
            boolean alone = !agent.call(STATEMENT_LIMIT, StopPreparation::hasClients);
            boolean wrote = tenant.call(STATEMENT_LIMIT, session -> StopPreparation.run(session, pgdata, progress));
            wrote |= agent.call(AgentSession.ANSWER_LIMIT, session -> ManagedConfiguration.apply(session, spec));
            progress.run();
            if (next.isEmpty()) {
                return;
            }
            if (alone && !wrote) {
                String logins = agent.call(STATEMENT_LIMIT, LoginReader::version);
                settled = Optional.of(new Settled(next.getAsLong(), logins, false));
            } else {
                next = agent.call(STATEMENT_LIMIT, SleepWork::nextXid);
            }
        }
    }

    private Optional<Settled> unchangedAt(OptionalLong next) {
        return settled.filter(state -> next.equals(OptionalLong.of(state.nextXid())));
    }

    /** Is empty while a transaction with an ID is running or prepared, because its commit will need no further ID. */
    private static OptionalLong nextXid(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(TRANSACTIONS)) {
            row.next();
            long next = row.getLong(2);
            return row.getLong(1) == next && row.getInt(3) == 0 ? OptionalLong.of(next) : OptionalLong.empty();
        }
    }
}
