package io.spg99.storage.safekeeper;

/** The names that Safekeepers rely on in every writer. The base images create these objects. */
public final class WriterNames {

    /** The role with which Safekeepers log in to a writer. */
    public static final String SAFEKEEPER_ROLE = "spg99_safekeeper";

    /** The physical replication slot that Safekeepers move when two of them have a writer's WAL. */
    public static final String QUORUM_SLOT = "spg99_quorum";

    private WriterNames() {}
}
