package io.spg99.snapshot.build;

/**
 * The sizes that shape a snapshot. Tests use small ones.
 *
 * @param layerBlocks      the most blocks in a new layer
 * @param tableObjectBytes an object of run tables is stored when it has reached this size
 * @param inlineRuns       a file with at most this many runs has no run table
 * @param version2Runs     version 2 pays if the files that would get run tables have more runs than this
 */
record SnapshotLimits(int layerBlocks, int tableObjectBytes, int inlineRuns, int version2Runs) {

    /** A layer holds 250 MiB of blocks, so it stays below 256 MiB even if they do not compress. */
    static final SnapshotLimits DEFAULT = new SnapshotLimits(32_000, 16 << 20, 64, 8192);

    /** The blocks that compaction may copy however little has changed. */
    int leastBudget() {
        return layerBlocks / 2;
    }

    /** The blocks that compaction may copy however much has changed. */
    int mostBudget() {
        return 4 * layerBlocks;
    }

    /** A layer is small if fewer blocks are in use. Any two small layers fit in the least budget. */
    int smallLayer() {
        return leastBudget() / 2;
    }

    /** The bytes of unchanged run tables that a snapshot may move however little has changed. */
    int leastTableBudget() {
        return tableObjectBytes / 16;
    }
}
