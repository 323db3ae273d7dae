package io.spg99.simulation.world;

/** Counts the steps of a disk until its machine, or only the process, dies in the middle of a write. */
final class PlannedDeath {

    private static final int NEVER = -1;

    private int stepsLeft = NEVER;
    private boolean cutsPower;

    void plan(int steps, boolean powerCut) {
        stepsLeft = steps;
        cutsPower = powerCut;
    }

    void cancel() {
        stepsLeft = NEVER;
    }

    /** Counts one step, and returns whether the death comes before it. */
    boolean step() {
        if (stepsLeft > 0) {
            stepsLeft--;
            return false;
        }
        return stepsLeft == 0;
    }

    boolean cutsPower() {
        return cutsPower;
    }
}
