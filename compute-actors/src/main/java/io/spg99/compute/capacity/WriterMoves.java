package io.spg99.compute.capacity;

import java.util.List;

/** What a node that is short of CPU time can ask of its writers. No call blocks. */
public interface WriterMoves {

    /** Leaves out the writers that have just come by a handoff, and those that have lately failed to move. */
    List<MovableWriter> movable();

    /**
     * Asks a writer to move. The caller repeats this for as long as it wants the move.
     *
     * @return false if the writer has gone, or stays
     */
    boolean askToMove(String databaseId, String node);

    /** The writer is not movable for a while, if it is still here. */
    void letStay(String databaseId);
}
