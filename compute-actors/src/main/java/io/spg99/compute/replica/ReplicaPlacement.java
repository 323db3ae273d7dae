package io.spg99.compute.replica;

import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.placement.PeerNodes;
import io.spg99.compute.placement.RoomHints;
import io.spg99.compute.spec.GenerationSpec;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/** Chooses the nodes for the replicas of this node's Database actors. Any thread may call it. */
public final class ReplicaPlacement {

    private final Address self;
    private final PeerNodes peers;
    private final RoomHints hints;
    private final Function<GenerationSpec, Optional<Address>> writers;
    private final Function<Address, Optional<String>> zones;

    private volatile List<ActorRef<ReplicaHost.Begin>> hosts = List.of();

    /**
     * @param writers returns the node of a generation, if that is not this node
     * @param zones   returns the zone of a node, if it has one
     */
    public ReplicaPlacement(
            Address self,
            PeerNodes peers,
            Function<GenerationSpec, Optional<Address>> writers,
            Function<Address, Optional<String>> zones) {
        this.zones = zones;
        this.self = self;
        this.peers = peers;
        this.hints = new RoomHints(peers);
        this.writers = writers;
    }

    /** Returns the actor that keeps the list of hosts up to date. Spawn it once. */
    public Behavior<Receptionist.Listing> follow() {
        return Behaviors.setup(context -> {
            context.setLoggerName(ReplicaPlacement.class);
            context.getSystem().receptionist().tell(Receptionist.subscribe(ReplicaHost.KEY, context.getSelf()));
            return Behaviors.receiveMessage(listing -> {
                setHosts(listing.getServiceInstances(ReplicaHost.KEY));
                context.getLog().info("nodes that can run replicas: {}", hosts.size());
                return Behaviors.same();
            });
        });
    }

    public void setHosts(Collection<ActorRef<ReplicaHost.Begin>> reachable) {
        hosts = List.copyOf(reachable);
    }

    /**
     * Returns the best host that has the writer's PostgreSQL build.
     *
     * @param used   the hosts of the database's other replicas
     * @param failed the hosts of its replicas that have failed lately
     */
    public Optional<ActorRef<ReplicaHost.Begin>> choose(
            GenerationSpec writer, List<ActorRef<ReplicaHost.Begin>> used, List<ActorRef<ReplicaHost.Begin>> failed) {
        Address writerNode = writers.apply(writer).orElse(self);
        return hosts.stream()
                .filter(host -> hasBuild(host, writer))
                .min(Comparator.comparing((ActorRef<ReplicaHost.Begin> host) -> !isOpen(host))
                        .thenComparingLong(host -> -hints.sizeFor(elsewhere(host), writer.profile()))
                        .thenComparing(host -> !hasRoom(host, writer))
                        // A single failure may be chance.
                        .thenComparingInt(host -> Collections.frequency(failed, host) / 2)
                        .thenComparing(host -> !isInOtherZone(host, writerNode))
                        .thenComparing(host -> nodeOf(host).getHost().equals(writerNode.getHost()))
                        .thenComparing(host -> nodeOf(host).equals(writerNode))
                        .thenComparingInt(host -> Collections.frequency(used, host))
                        .thenComparingLong(host -> used.stream()
                                .filter(other -> !isInOtherZone(host, nodeOf(other)))
                                .count())
                        // Different databases prefer different nodes.
                        .thenComparingInt(
                                host -> host.hashCode() ^ writer.databaseId().hashCode()));
    }

    /** Returns true if the host's node is being drained, and another node can take its replica. */
    public boolean shouldLeave(ActorRef<ReplicaHost.Begin> host, GenerationSpec writer) {
        return !isOpen(host) && hosts.stream().anyMatch(other -> isOpen(other) && hasBuild(other, writer));
    }

    /** A node without a zone may be in any. */
    private boolean isInOtherZone(ActorRef<?> host, Address node) {
        Optional<String> zone = zones.apply(node);
        return zone.isPresent()
                && zones.apply(nodeOf(host))
                        .filter(own -> !own.equals(zone.get()))
                        .isPresent();
    }

    private boolean hasRoom(ActorRef<?> host, GenerationSpec writer) {
        return hints.fit(elsewhere(host), hints.atStart(writer.profile()), Urgency.GROWTH) != RoomHints.Fit.NO;
    }

    private Optional<Address> elsewhere(ActorRef<?> host) {
        return Optional.of(nodeOf(host)).filter(node -> !node.equals(self));
    }

    private boolean isOpen(ActorRef<?> host) {
        return nodeOf(host).equals(self) ? peers.takesGenerationsHere() : peers.takesGenerations(nodeOf(host));
    }

    private boolean hasBuild(ActorRef<?> host, GenerationSpec writer) {
        return ImageKeys.buildOf(writer.image())
                .map(build ->
                        nodeOf(host).equals(self) ? peers.hasBuildHere(build) : peers.hasBuild(nodeOf(host), build))
                .orElse(true);
    }

    private Address nodeOf(ActorRef<?> host) {
        return host.path().address().hasLocalScope() ? self : host.path().address();
    }
}
