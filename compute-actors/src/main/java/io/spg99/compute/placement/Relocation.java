package io.spg99.compute.placement;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.ServerProfile;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/** Port: what a Database actor asks about the nodes on which its generations run, or could run. */
public interface Relocation {

    /** Returns a stand-in for a candidate that an earlier Database actor has left behind, if a node still runs it. */
    default Optional<Behavior<GenerationCommand>> adopt(
            String databaseId, int generation, ActorRef<GenerationEvent> owner) {
        return Optional.empty();
    }

    /**
     * Returns true if a node that takes databases has the build of this base image.
     *
     * @param leaves a generation of the database whose node does not count
     */
    default boolean hasOpenNode(String databaseId, String image, OptionalInt leaves) {
        return true;
    }

    /**
     * Returns true if a node other than that of this generation has memory for a server, and then keeps that memory from
     * this node's other databases for a moment.
     *
     * @param atLeast the bytes that the server will need, if that is more than for a start
     */
    default boolean claimRoomElsewhere(
            String databaseId, int generation, String image, ServerProfile profile, long atLeast) {
        return false;
    }

    /**
     * A node that has invited a writer.
     *
     * @param node its name; empty for this node
     * @param bytes the memory that the writer is charged
     * @param withStandby whether the database needs a node for its standby too
     */
    record Destination(Optional<String> node, long bytes, boolean withStandby) {}

    /** Returns true if the writer may go to this node, and then sends its next candidate there. */
    default boolean claim(Destination destination, String databaseId, int writer, String image, ServerProfile profile) {
        return false;
    }

    /**
     * Returns true if a node with room for the standby is less likely to be lost together with the writer than its
     * current node.
     */
    default boolean hasBetterNodeForStandby(
            String databaseId, int standby, int writer, String image, ServerProfile profile) {
        return false;
    }

    /** Returns true if another node has free memory for the standby, which cannot get that of other standbys. */
    default boolean hasFreeNodeForStandby(String databaseId, int standby, String image, ServerProfile profile) {
        return false;
    }

    /** Returns true if a server of this profile would not fit on any compute node, even on an empty one. */
    default boolean fitsNoNode(ServerProfile profile) {
        return false;
    }

    /** Returns true if the generation's node counts memory, and so needs {@link GenerationCommand.LastUsed}. */
    default boolean countsMemory(String databaseId, int generation) {
        return false;
    }

    /** Keeps the database's next servers away from the node of this generation for a while, if there are other nodes. */
    default void avoidNodeOf(String databaseId, int generation) {}

    /** Lets no node keep the directory of this generation, or of an earlier one, for the next wake. */
    default void discardDirectories(String databaseId, int generation) {}

    /** Counts a wake that was given up because no node had memory for it. */
    default void countRefusal() {}

    /** Returns the name of the node that runs a generation, if that is another node. */
    default Optional<String> nodeOf(String databaseId, int generation) {
        return Optional.empty();
    }
}
