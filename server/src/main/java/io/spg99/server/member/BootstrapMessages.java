package io.spg99.server.member;

import org.apache.pekko.actor.typed.ActorRef;

/**
 * The messages that the {@link ClusterBootstrap} actors of two nodes exchange. They travel under their class names, so
 * a rolling upgrade needs this class to keep its name.
 */
interface BootstrapMessages {

    /** Asks whether the receiver's node is a member of a cluster. */
    record Question(ActorRef<Answer> replyTo) implements ClusterBootstrap.Message, NodeMessage {}

    record Answer(boolean member) implements NodeMessage {}
}
