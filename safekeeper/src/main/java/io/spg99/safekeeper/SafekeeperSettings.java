package io.spg99.safekeeper;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.log.LineageCuts;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.nio.file.Path;

/**
 * What makes a Safekeeper.
 *
 * @param directory  its own, for timelines and spare segments; created if missing
 * @param bindHost   address its WAL server listens on
 * @param port       port of the WAL server; 0 takes a free one
 * @param publicHost host at which others reach the WAL server
 * @param identity   certificate with common name {@link TlsIdentity#SAFEKEEPER}
 * @param connector  how it reaches writers and other Safekeepers
 * @param maxWal     bytes of a timeline's WAL that no snapshot makes superfluous, at which it takes no more from the writer. It
 *                   may become more by what the writer puts between two checkpoints, and by what generations write when they start
 * @param atOnce    a new store takes the seat of one that is gone even while another is being given what the others have
 */
public record SafekeeperSettings(
        SafekeeperId id,
        Path directory,
        String bindHost,
        int port,
        String publicHost,
        TlsIdentity identity,
        ReplicationConnection.Connector connector,
        long maxWal,
        boolean atOnce,
        SafekeeperGroup group,
        LineageCuts cuts) {

    /** Where {@code group} is in the configuration. */
    public static final String GROUP = "spg99.safekeeper.group";

    /** Where {@code atOnce} is in the configuration. */
    public static final String AT_ONCE = "spg99.safekeeper.replace-at-once";

    /** Where {@code maxWal} is in the configuration. */
    public static final String MAX_WAL = "spg99.safekeeper.max-wal";
}
