package io.spg99.simulation.world;

/** Unwinds the code of a process that was killed. It is an error, so that no production code catches it. */
final class Killed extends Error {

    private static final long serialVersionUID = 1;

    Killed() {
        super("killed", null, false, false);
    }
}
