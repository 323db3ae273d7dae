package io.spg99.benchmarks.cluster;

/** Where a database of {@link RemoteBench} gets the blocks that are not on its compute's disk. */
enum RemoteState {
    /** The baseline: object storage is a local directory. */
    DIRECTORY("directory"),
    WARM("cache warm"),
    EMPTY("cache empty"),
    /** The compute has its page service switched off. It then reads the bucket as it does without a Pageserver. */
    DOWN("Pageserver down");

    final String label;

    RemoteState(String label) {
        this.label = label;
    }

    /** The name of the platform that this state is measured on. */
    String platform() {
        return switch (this) {
            case DIRECTORY -> "directory";
            case WARM, EMPTY -> "served";
            case DOWN -> "direct";
        };
    }
}
