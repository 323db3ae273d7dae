package io.spg99.storage.history;

/**
 * What a little WAL that ends with a checkpoint would change in a snapshot.
 *
 * @param changes it has more than the records that every start, checkpoint and stop write
 * @param freesSpace it drops or truncates a file, which can free gigabytes
 */
public record WalContents(boolean changes, boolean freesSpace) {

    /** A Pageserver examines no more WAL than this at once. */
    public static final int MOST_BYTES = 1 << 20;
}
