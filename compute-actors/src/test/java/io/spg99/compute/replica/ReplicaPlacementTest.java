package io.spg99.compute.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationMessagesTest;
import io.spg99.compute.placement.PeerNodes;
import io.spg99.compute.spec.GenerationSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Where replicas run in a cluster of three machines, of which the writer's has two nodes. */
class ReplicaPlacementTest {

    /** Placement needs only the address of a host. */
    private record Host(Address node) implements ActorRef<ReplicaHost.Begin> {

        Host(String machine, int port) {
            this(new Address("pekko", "spg99", machine, port));
        }

        @Override
        public ActorPath path() {
            return new RootActorPath(node, "/");
        }

        @Override
        public int compareTo(ActorRef<?> other) {
            return path().compareTo(other.path());
        }

        @Override
        public void tell(ReplicaHost.Begin message) {
            throw new UnsupportedOperationException();
        }

        @Override
        public <U extends ReplicaHost.Begin> ActorRef<U> narrow() {
            throw new UnsupportedOperationException();
        }

        @Override
        public <U> ActorRef<U> unsafeUpcast() {
            throw new UnsupportedOperationException();
        }
    }

    private static final GenerationSpec SPEC = GenerationMessagesTest.spec("db", 2, OptionalInt.empty(), 0);
    private static final Host WRITER = new Host("db1", 1);
    private static final Host BESIDE_WRITER = new Host("db1", 2);
    private static final Host SECOND = new Host("db2", 1);
    private static final Host THIRD = new Host("db3", 1);

    private final Set<Address> drained = new HashSet<>();
    private final ReplicaPlacement placement = new ReplicaPlacement(
            SECOND.node(),
            new PeerNodes() {
                @Override
                public boolean takesGenerations(Address node) {
                    return !drained.contains(node);
                }
            },
            writer -> Optional.of(WRITER.node()),
            node -> Optional.empty());

    @Test
    void givenOtherMachines_whenReplicasStart_thenTheySpreadOverThoseUnlessTheyFailThere() {
        placement.setHosts(List.of(WRITER, BESIDE_WRITER, SECOND, THIRD));

        assertEquals(Optional.of(THIRD), placement.choose(SPEC, List.of(SECOND), List.of(THIRD)));
        assertEquals(Optional.of(SECOND), placement.choose(SPEC, List.of(SECOND, THIRD, THIRD), List.of()));
        assertEquals(
                Optional.of(BESIDE_WRITER), placement.choose(SPEC, List.of(), List.of(SECOND, SECOND, THIRD, THIRD)));
    }

    @Test
    void givenZones_whenReplicasStart_thenTheyAvoidTheWritersZoneWhileAnotherHasANode() {
        Host fourth = new Host("db4", 1);
        Host fifth = new Host("db5", 1);
        Host unknown = new Host("db6", 1);
        Map<Address, String> zones = Map.of(
                WRITER.node(), "a", SECOND.node(), "a", THIRD.node(), "b", fourth.node(), "b", fifth.node(), "c");
        ReplicaPlacement zoned = new ReplicaPlacement(
                SECOND.node(),
                new PeerNodes() {},
                writer -> Optional.of(WRITER.node()),
                node -> Optional.ofNullable(zones.get(node)));

        zoned.setHosts(List.of(WRITER, SECOND, THIRD, unknown));
        assertEquals(Optional.of(THIRD), zoned.choose(SPEC, List.of(THIRD, THIRD), List.of()));
        zoned.setHosts(List.of(WRITER, SECOND, THIRD, fourth, fifth));
        assertEquals(Optional.of(fifth), zoned.choose(SPEC, List.of(THIRD), List.of()));
        zoned.setHosts(List.of(WRITER, SECOND));
        assertEquals(Optional.of(SECOND), zoned.choose(SPEC, List.of(), List.of()));
    }

    @Test
    void givenADrainedNode_whenAnotherIsOpen_thenItsReplicaLeaves() {
        placement.setHosts(List.of(WRITER, THIRD));
        drained.add(THIRD.node());

        assertTrue(placement.shouldLeave(THIRD, SPEC));
        assertEquals(Optional.of(WRITER), placement.choose(SPEC, List.of(), List.of()));

        drained.add(WRITER.node());
        assertFalse(placement.shouldLeave(THIRD, SPEC));
    }
}
