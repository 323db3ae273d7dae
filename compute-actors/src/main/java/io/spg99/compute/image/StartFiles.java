package io.spg99.compute.image;

import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.SharedDisk;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/** Port: where a generation's files come from. */
public interface StartFiles {

    /**
     * Creates {@code directory}, which must not exist, with the files that all timelines of this base image have in
     * common. The files belong to PostgreSQL's user, and include no WAL. Blocks.
     *
     * @param image key of the base image
     */
    void layOut(String image, Path directory) throws IOException;

    /** Like {@link #layOut}, but may leave out what {@link WarmFiles} are going to replace. Blocks. */
    default void layOutForWarmFiles(String image, Path directory) throws IOException {
        layOut(image, directory);
    }

    /** Returns the environment that a server needs in a directory that was laid out. Blocks. */
    Map<String, String> environment(Path directory) throws IOException;

    /** Returns what a confined server over a directory that was laid out needs outside of it. Blocks. */
    default AllowedPaths access(String image, Path directory) throws IOException {
        return AllowedPaths.NONE;
    }

    /**
     * Finds the newest complete state of a timeline. Everything in object storage is in the history of every later
     * generation. Blocks.
     *
     * @param image key of the timeline's base image
     * @param previous no snapshot has WAL of a later generation than this one
     * @param cacheLimit the bytes of the read-through cache above which blocks are evicted
     */
    Chosen choose(String image, TimelineBase base, int generation, int previous, long cacheLimit) throws IOException;

    /** Finds and holds the newest snapshot for a replica of the running {@code generation}. Blocks. */
    default ReplicaSnapshot chooseForReplica(
            String image, TimelineBase base, int generation, long cacheLimit, InstantSource clock) throws IOException {
        throw new IOException("a replica needs snapshots, and this node has none");
    }

    /** The files for a directory that was {@linkplain #layOut laid out} and is not used yet. */
    interface Chosen {

        /** Returns the end of the snapshot, or of the image if there is no snapshot. */
        Lsn end();

        /** Writes the control file, which says where recovery begins. Blocks. */
        void begin(Path pgdata) throws IOException;

        /**
         * Writes the other files, or as many as a server needs that has the directory's {@link #environment}. Call it
         * after {@link #begin}. Blocks.
         */
        void lay(Path pgdata) throws IOException;
    }

    /** Loads the shutdown state, if generation {@code parent} stopped cleanly at exactly {@code end}. Blocks. */
    Estate estate(TimelineBase base, int parent, Lsn end) throws IOException;

    /** Restores the files of a shutdown state to {@code pgdata}, which has all other files. Blocks. */
    void inherit(Estate estate, Path pgdata) throws IOException;

    /**
     * Fetches the blocks that the replay from {@code redo} will read. {@code pgdata} must have its files and all of
     * that WAL. Does not block.
     */
    void foresee(PgWalDirectory wal, Lsn redo, Path pgdata);

    /** Notes that the server in {@code pgdata} serves. Does not block. */
    void serving(Path pgdata);

    /**
     * Switches the read-through cache to the newest snapshot, once all transactions have ended that were running when
     * that snapshot became known. Changed blocks that the snapshot has can then be evicted. Call this regularly while
     * the server in {@code pgdata} serves. Blocks.
     *
     * @param published the end of the newest known snapshot
     */
    void advance(Path pgdata, Lsn published, RunningTransactions running) throws IOException;

    /** Returns false while an outage prevents new snapshots. Blocks for one request to object storage. */
    default boolean canMakeSnapshots(TimelineId timeline) {
        return true;
    }

    /** Stores the prewarm list of the server over {@code pgdata} for its successor. Does not block. */
    void share(Path pgdata);

    /** Prewarms the standby over {@code pgdata} with the hot blocks of the writer it follows. Does not block. */
    void following(Path pgdata);

    /** Like {@link #share}, with all blocks that the server uses. */
    default void shareWorkingSet(Path pgdata) {}

    /** Fetches the blocks of the newest prewarm list, unless that was done before. Does not block. */
    default void fetchWorkingSet(Path pgdata) {}

    /** The server whose snapshot {@link #chooseForReplica} has chosen is the writer now. Does not block. */
    default void promoted(Path pgdata) {}

    /** Returns the figures of the cache of {@code pgdata}, or empty if it has none. */
    Optional<ReadThroughFigures> cache(Path pgdata);

    /** Lets the cache of {@code pgdata} grow while the disk has room, unless its profile's limit is hard. */
    default void allowBorrowing(Path pgdata, String profile) {}

    /**
     * @param bytes the size above which blocks are evicted now
     * @param evictedNearShare see {@code ReadThrough#evictedNearShare}
     */
    record CacheLimit(long bytes, long evictedNearShare) {}

    /** Returns empty if nothing of {@code pgdata} is read through. */
    default Optional<CacheLimit> cacheLimit(Path pgdata) {
        return Optional.empty();
    }

    /** Returns the blocks of each file that the cache creates only when it is first opened. */
    default Map<RelationFile, Integer> absentFiles(Path pgdata) {
        return Map.of();
    }

    /** Whether the cache of {@code pgdata} can return to its limit only with a later snapshot. Does not block. */
    default boolean needsSnapshotAfter(Path pgdata, Lsn newest) {
        return false;
    }

    /** Whether a process over {@code pgdata} is waiting for blocks that are not local. Does not block. */
    default boolean waitsForBlocks(Path pgdata) {
        return false;
    }

    /** Saves the shutdown state of a cleanly stopped writer, whose WAL ends with its shutdown checkpoint. Blocks. */
    void bequeath(TimelineBase base, Path pgdata) throws IOException;

    /**
     * Moves the data files of a cleanly stopped writer into {@code directory}, which must not exist. Whatever the result,
     * both directories must be {@linkplain #remove removed} in the end. Blocks.
     *
     * @return empty if the files cannot be used again
     */
    default Optional<WarmFiles> keep(TimelineBase base, Path pgdata, Path directory) throws IOException {
        return Optional.empty();
    }

    /**
     * Like {@link #choose}, for a generation that begins at the end of the kept files. It does not block. The server may
     * recover after {@link Chosen#begin}, but must get no client or Safekeeper unless {@link Chosen#lay} succeeds. Only
     * then is {@link Chosen#end} that of the newest snapshot.
     */
    default Chosen resume(WarmFiles kept, String image, TimelineBase base, int generation, long cacheLimit) {
        throw new IllegalStateException("these files are never kept: directory=" + kept.directory());
    }

    /** Limits the files of sleeping databases to the space that nothing else needs. */
    default void limit(SharedDisk.IdleFiles kept) {}

    /**
     * Ends the read-through cache of a directory that no server uses any more, and removes what belongs to the directory
     * elsewhere. The directory may then be renamed before it is removed. Blocks briefly.
     */
    default void release(Path directory) throws IOException {}

    /**
     * Undoes {@link #layOut} for a directory that nothing uses any more. It also removes what belongs to the directory
     * elsewhere. Blocks.
     */
    void remove(Path directory) throws IOException;

    /** The node's PostgreSQL builds; empty if it has only the standard one. */
    Optional<PostgresBuilds> builds();

    /**
     * Returns the programs for a timeline on this image, or empty if it runs on the node's standard build.
     *
     * @throws MissingBuildException if the node lacks the build that the image's key records
     */
    default Optional<PostgresBinaries> programs(String image) throws IOException {
        Optional<String> build = ImageKeys.buildOf(image);
        if (build.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(builds().orElseThrow(() -> new MissingBuildException(build.get()))
                .named(build.get()));
    }
}
