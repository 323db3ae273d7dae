package io.spg99.compute.generation;

/** The kinds of blocking work that a generation runs on other threads. */
enum GenerationStep {
    /** Creates the data directory, with a held server if possible. */
    IMAGE,
    /** Writes the data files. */
    FILES,
    /** Fetches the WAL. */
    WAL,
    /** Starts PostgreSQL, if no server is held. */
    LAUNCH,
    /** Asks a database's standby how far it has replayed, and moves its replication slots. */
    POLL_REPLAY,
    /** Renews the hold of a database's standby, and switches it to a newer snapshot. */
    KEEP_SNAPSHOT,
    /** Promotes the standby. */
    TAKE_OVER,
    /** Checks where recovery has ended. */
    VERIFY,
    /** Applies the managed configuration. */
    CONFIGURE,
    /** Opens the connection for the final commit. */
    PREPARE_HANDOVER,
    /** Samples CPU and memory, and maintains the read-through cache. */
    SAMPLE,
    /** Makes a checkpoint, at which a snapshot can end. */
    CHECKPOINT,
    /** Changes the distance between PostgreSQL's own checkpoints. */
    SET_MAX_WAL_SIZE,
    /** Checks that the writer could commit. */
    PROBE_COMMITS,
    /** Tells the owner what that check is waiting for. */
    REPORT_PROBE,
    /** Reads the server's statistics. */
    MEASURE,
    /** Polls the tenant's statements. */
    STATEMENTS,
    /** Reads the login roles. */
    READ_LOGINS,
    /** Lets the sessions continue that have changed a login. */
    RELEASE_SESSIONS,
    /** Reads and updates the tables of scheduled jobs. */
    POLL_JOBS,
    /** Stores the logical slots. */
    STORE_SLOTS,
    /** Fetches the WAL of earlier generations for the logical slots. */
    FETCH_OLDER_WAL,
    /** Gives the server changed limits. */
    WRITE_LIMITS,
    /** Lets the agent's stopped backends continue, after a step has failed. */
    RESUME_BACKENDS,
    /** Prepares the server for a clean stop. */
    SETTLE,
    /** Vacuums and analyzes while the database is idle. */
    MAINTAIN,
    /** Vacuums and analyzes after SETTLE. */
    MAINTAIN_AT_STOP,
    /** Makes the final commit of a handoff. */
    LAST_WAL,
    /** Ends the processes that a crash has left. */
    SWEEP,
    /** Removes the generation's processes and files. */
    REMOVE
}
