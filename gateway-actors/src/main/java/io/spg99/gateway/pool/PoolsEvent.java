package io.spg99.gateway.pool;

import java.time.Instant;

/** What the pools report to their database. */
public sealed interface PoolsEvent {

    /**
     * A Gateway waits and there is no writer, so the database should wake. It is sent once per wait, not once per
     * waiter.
     */
    enum Demand implements PoolsEvent {
        INSTANCE
    }

    /** No connection has kept the writer awake for the idle timeout. */
    record Idle(int generation) implements PoolsEvent {}

    /**
     * The number of clients, at all Gateways, that wait because server connections are too few. It is zero at first,
     * and is sent at each change.
     */
    record Queue(int clients) implements PoolsEvent {}

    /**
     * @param connections counted client connections over all Gateways
     * @param waiting     Gateways that wait for a writer
     * @param lastUsed    when a lease was last held or asked for
     */
    record Activity(int connections, int leases, int waiting, Instant lastUsed) implements PoolsEvent {}
}
