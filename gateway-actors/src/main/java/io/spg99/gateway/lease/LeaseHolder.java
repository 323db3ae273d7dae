package io.spg99.gateway.lease;

/**
 * A pool of server connections, as its {@link GatewayDatabase} sees it. The methods are called on the actor's thread,
 * so an implementation must hand the work to its own thread and return. Holders are compared by identity.
 */
public interface LeaseHolder {

    /**
     * Announces a writer to a holder that waits, or that uses the previous generation. The holder may connect and log
     * in, but do nothing more until it is granted that generation. The call may be repeated, also for a later
     * generation.
     */
    void coming(LeaseEvent.Coming coming);

    /** The holder may use this writer. The call may be repeated after a failed connect, and with another share. */
    void granted(Lease lease);

    /**
     * No transaction may begin. The holder reports the running ones by {@link GatewayRegistry.Draining}, at once and at
     * every change.
     */
    void frozen(LeaseEvent.Frozen frozen);

    /** Transactions may begin again, unless a later freeze applies. */
    void resumed(LeaseEvent.Resumed resumed);

    /** There will be no writer. The holder gives the error to its clients, and returns any lease that it has. */
    void refused(LeaseEvent.Refused refusal);

    /**
     * The generation is gone, so all connections to it are useless, including those that were opened ahead of the
     * lease. A holder that wants the next generation must ask again.
     */
    void revoked(int generation, LeaseEvent.Reason reason);
}
