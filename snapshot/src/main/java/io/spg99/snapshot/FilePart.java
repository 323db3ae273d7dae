package io.spg99.snapshot;

/** {@code count} blocks of a snapshot's file, from block number {@code first} on. */
public record FilePart(SnapshotFile file, int first, int count) {

    public FilePart {
        if (first < 0 || count < 0 || count > file.blocks() - first) {
            throw new IllegalArgumentException(
                    "blocks out of bounds: path=" + file.path() + " first=" + first + " count=" + count);
        }
    }
}
