package io.spg99.compute.generation;

import java.util.Optional;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/** Port: finds the generations of a database that do not run as children of its actor. */
public interface Relocation {

    Relocation NONE = new Relocation() {};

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

    /** Returns the name of the node that runs a generation, if that is another node. */
    default Optional<String> nodeOf(String databaseId, int generation) {
        return Optional.empty();
    }
}
