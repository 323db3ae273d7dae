package io.spg99.snapshot;

import io.spg99.snapshot.SnapshotFile.Run;
import java.util.ArrayList;
import java.util.List;

/** Collects the runs of a file from its first block on, and joins those that continue each other. */
public final class RunList {

    private final List<Run> runs = new ArrayList<>();
    private int first;
    private int count;
    private int layer;
    private int position;

    /** @param nextPosition ignored without a layer */
    public void add(int blocks, int nextLayer, int nextPosition) {
        if (count == 0 || nextLayer != layer || (nextLayer >= 0 && nextPosition != position + count)) {
            endRun();
            layer = nextLayer;
            position = nextLayer < 0 ? 0 : nextPosition;
        }
        count += blocks;
    }

    private void endRun() {
        if (count > 0) {
            runs.add(new Run(first, count, layer, position));
            first += count;
            count = 0;
        }
    }

    public List<Run> finish() {
        endRun();
        return runs;
    }
}
