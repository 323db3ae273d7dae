package io.spg99.safekeeper;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.log.LineageCuts;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.nio.file.Path;

/**
 * The settings of one Safekeeper.
 *
 * @param directory its own directory for timelines and spare segments; it is created if missing
 * @param bindHost the address on which its WAL server listens
 * @param port the port of the WAL server; 0 takes a free one
 * @param publicHost the host at which others reach the WAL server
 * @param identity a certificate with the common name {@link TlsIdentity#SAFEKEEPER}
 * @param connector connects to writers and other Safekeepers
 * @param maxWal the bytes of a timeline's WAL beyond its newest snapshot at which the Safekeeper takes no more from the
 *     writer. The WAL between two checkpoints, and the WAL of starting generations, may exceed this limit
 * @param atOnce a new store takes the seat of a lost one even while another store is still being refilled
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

    /** The configuration path of {@code group}. */
    public static final String GROUP = "spg99.safekeeper.group";

    /** The configuration path of {@code atOnce}. */
    public static final String AT_ONCE = "spg99.safekeeper.replace-at-once";

    /** The configuration path of {@code maxWal}. */
    public static final String MAX_WAL = "spg99.safekeeper.max-wal";
}
