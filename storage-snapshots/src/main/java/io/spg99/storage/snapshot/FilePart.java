package io.spg99.storage.snapshot;

/** {@code count} blocks of a snapshot's file, from block number {@code first} on. */
record FilePart(SnapshotFile file, int first, int count) {

    FilePart {
        if (first < 0 || count < 0 || count > file.blocks() - first) {
            throw new IllegalArgumentException(
                    "blocks out of bounds: path=" + file.path() + " first=" + first + " count=" + count);
        }
    }
}
