package io.spg99.snapshot;

import io.spg99.snapshot.SnapshotFile.Run;
import java.util.ArrayList;
import java.util.List;

/** All runs of one file, from the manifest or from a run table, and the searches in them. */
public record FileRuns(List<Run> all) {

    /** How many runs on each side of a block {@link #inGroupOf} looks at. */
    private static final int NEIGHBOURS = 64;

    /**
     * Returns the runs that hold {@code count} blocks from block number {@code first} on, in order. The file must have
     * these blocks.
     */
    public List<Run> of(int first, int count) {
        int end = first + count;
        List<Run> parts = new ArrayList<>();
        int next = first;
        for (int i = indexOf(first); next < end; i++) {
            Run run = all.get(i);
            Run part = run.part(next, Math.min(run.end(), end));
            parts.add(part);
            next = part.end();
        }
        return parts;
    }

    /** Returns the run that holds a block. The file must have that block. */
    public Run at(int block) {
        return all.get(indexOf(block));
    }

    /**
     * Returns the part of a run around {@code block} that lies in one group of a layer. The file must have that block.
     */
    Run groupAround(int block) {
        Run run = at(block);
        int inGroup = Math.floorMod(run.position() + block - run.first(), LayerFormat.GROUP);
        return run.part(
                Math.max(run.first(), block - inGroup), Math.min(run.end(), block - inGroup + LayerFormat.GROUP));
    }

    /**
     * Returns the blocks near {@code block} that share its group, including the block itself. It must be in a layer.
     */
    List<Run> inGroupOf(int block) {
        int index = indexOf(block);
        Run own = all.get(index);
        int start = (own.position() + block - own.first()) / LayerFormat.GROUP * LayerFormat.GROUP;
        List<Run> found = new ArrayList<>();
        for (int i = Math.max(0, index - NEIGHBOURS); i < Math.min(all.size(), index + NEIGHBOURS); i++) {
            Run run = all.get(i);
            int from = Math.max(start, run.position()) - run.position();
            int to = Math.min(start + LayerFormat.GROUP - run.position(), run.count());
            if (run.isIn(own.layer()) && from < to) {
                found.add(run.part(run.first() + from, run.first() + to));
            }
        }
        return found;
    }

    /** Returns the index of the run that holds block number {@code block}. The file must have that block. */
    int indexOf(int block) {
        int low = 0;
        int high = all.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (all.get(middle).first() <= block) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}
