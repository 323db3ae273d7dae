package io.spg99.safekeeper.log;

import java.io.IOException;

/** The promise was given to a higher generation, or to another owner of the same (W2). */
public final class SupersededException extends IOException {

    private final int promised;
    private final boolean taken;

    /** @param taken another owner has the promise of this very generation */
    SupersededException(int generation, int promised, boolean taken) {
        super("superseded: generation=" + generation + " promised=" + promised + (taken ? " to another owner" : ""));
        this.promised = promised;
        this.taken = taken;
    }

    public int promised() {
        return promised;
    }

    public boolean taken() {
        return taken;
    }
}
