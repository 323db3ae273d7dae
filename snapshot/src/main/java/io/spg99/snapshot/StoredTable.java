package io.spg99.snapshot;

/**
 * What a manifest says about a run table that it does not contain.
 *
 * @param checksum     CRC-32C of the table's {@code length} bytes
 * @param runs         how many the table has
 * @param storedBlocks how many of the file's blocks are in layers
 * @param layers       the layers that hold them. The table names a layer by its rank in this set, so it stays valid in
 *                     later manifests: these drop and append layers, but never reorder them
 */
public record StoredTable(
        TableObject object, int offset, int length, int checksum, int runs, int storedBlocks, LayerSet layers) {

    public StoredTable {
        if (runs < 1 || runs > RunTable.MOST_RUNS || layers.size() > runs || storedBlocks < 0) {
            throw new IllegalArgumentException("not a run table: runs=" + runs + " layers=" + layers.size());
        }
        if (offset < TableObject.HEADER
                || length < 1
                || length > RunTable.longestStored(runs)
                || length > object.bytes() - offset) {
            throw new IllegalArgumentException("run table is outside its object: object=" + object.name() + " offset="
                    + offset + " length=" + length);
        }
    }

    public StoredTable with(TableObject newObject, LayerSet newLayers) {
        return new StoredTable(newObject, offset, length, checksum, runs, storedBlocks, newLayers);
    }
}
