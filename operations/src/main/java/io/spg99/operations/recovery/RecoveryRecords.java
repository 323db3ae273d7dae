package io.spg99.operations.recovery;

import io.spg99.compute.spec.GenerationSpec;
import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.integrity.Damage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * A platform's records in the bucket: one timeline of the system database for each recovery. The first timeline has
 * the number 0. All methods block.
 */
public interface RecoveryRecords {

    /** The system database's ID. */
    String DATABASE_ID = GenerationSpec.SYSTEM_DATABASE_ID;

    /** The name of the system database and of its owner. */
    String DATABASE_NAME = "spg99";

    /** How often a running platform checks for a later recovery. */
    Duration WATCH_INTERVAL = Duration.ofSeconds(10);

    /** A node's Safekeepers acknowledge commits for this long after the node has begun such a check. */
    Duration WATCH_VALIDITY = WATCH_INTERVAL.multipliedBy(2);

    /** Returns true if object storage has this platform. */
    boolean exists() throws IOException;

    /** Returns the highest number that object storage has now. */
    int latestRecovery() throws IOException;

    /**
     * Returns the base that a recovery has stored, or the first base for 0.
     *
     * @throws java.io.FileNotFoundException if there is none
     */
    Base base(int number) throws IOException;

    /** Checks the record that {@link #base} reads, and its copy. */
    List<Damage> damageOfRecord(int number) throws IOException;

    /** Returns true if Safekeepers were given the timeline of that recovery, so that it may have been written to. */
    boolean isCreated(int number) throws IOException;

    /** Returns the timelines that the platform of this recovery has deleted, but keeps during its first day. */
    List<TimelineId> deferredDeletions(int number) throws IOException;

    /**
     * Returns the id for the timeline of a recovery. It is the same for an attempt that is repeated, which then
     * continues the first one, and differs if the source has received more WAL since.
     */
    TimelineId successorId(int number, TimelineId source, Lsn end);

    /**
     * Stores a recovery, which makes it the current one.
     *
     * @return false, and nothing is changed, if a recovery of this number exists
     */
    boolean putSuccessor(int number, Base base) throws IOException;
}
