package io.spg99.cluster.node;

import io.spg99.compute.sibling.SiblingService;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.lifecycle.sibling.SiblingClient;
import java.util.List;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;

/** Connects a node to the control nodes that serve statements such as {@code CREATE DATABASE}. */
final class Siblings {

    private Siblings() {}

    static SiblingService client(ActorSystem<?> system) {
        return new SiblingClient(system, () -> controlNodesAreOlder(Cluster.get(system)));
    }

    private static boolean controlNodesAreOlder(Cluster cluster) {
        List<Member> controls = StreamSupport.stream(
                        cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.hasRole(Role.CONTROL.word()))
                .toList();
        return !controls.isEmpty()
                && controls.stream()
                        .noneMatch(member ->
                                member.hasRole(Feature.DATABASES_BY_SQL.format().role()));
    }
}
