package io.spg99.compute.placement;

import static io.spg99.compute.generation.GenerationFixtures.generationSpec;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.capacity.Room;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.generation.GenerationMessagesTest;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.ServerProfile;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Which node a generation goes to, with nodes that are known by what they were asked to begin. */
class PlacementTest {

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create();

    private final TestProbe<GenerationEvent> owner = kit.createTestProbe();
    private final TestProbe<GenerationSpec> here = kit.createTestProbe();
    private final List<TestProbe<GenerationHost.Begin>> others = new ArrayList<>();
    private final AtomicBoolean openHere = new AtomicBoolean(true);
    private final AtomicBoolean othersAreFull = new AtomicBoolean();
    private final AtomicReference<Optional<CpuLoad>> cpuHere = new AtomicReference<>(Optional.empty());
    private final AtomicReference<Optional<CpuLoad>> cpuThere = new AtomicReference<>(Optional.empty());
    private final Placement placement = new Placement(
            this::beginHere,
            new PeerNodes() {
                @Override
                public boolean takesGenerationsHere() {
                    return openHere.get();
                }

                @Override
                public Optional<Room> room(Address node) {
                    return Optional.of(new Room(1L << 30, 1L << 30, 0, 0)).filter(any -> othersAreFull.get());
                }

                @Override
                public Optional<CpuLoad> cpuHere() {
                    return cpuHere.get();
                }

                @Override
                public Optional<CpuLoad> cpu(Address node) {
                    return cpuThere.get();
                }

                @Override
                public Optional<String> name(Address node) {
                    return Optional.of("there");
                }

                @Override
                public boolean hasBuildHere(String build) {
                    return build.equals("here");
                }

                @Override
                public boolean hasBuild(Address node, String build) {
                    return build.equals("there");
                }
            },
            new KeepingNodes() {
                @Override
                public Optional<Address> otherNodeOf(String databaseId) {
                    return Optional.of(others)
                            .filter(any -> databaseId.equals("kept"))
                            .map(hosts -> hosts.getFirst().getRef().path().address());
                }

                @Override
                public void discard(String databaseId, int generation) {}
            },
            spec -> false,
            node -> Optional.empty());

    private Behavior<GenerationCommand> beginHere(GenerationSpec spec, ActorRef<GenerationEvent> events) {
        here.getRef().tell(spec);
        return Behaviors.ignore();
    }

    private void nodes(int count) {
        kit.spawn(placement.follow(Optional.empty()));
        for (int i = 0; i < count; i++) {
            TestProbe<GenerationHost.Begin> host = kit.createTestProbe();
            others.add(host);
            kit.system().receptionist().tell(Receptionist.register(GenerationHost.KEY, host.getRef()));
        }
        awaitNodes(count);
    }

    private void awaitNodes(int count) {
        await().until(() -> placement.places() == count + 1);
    }

    private ActorRef<GenerationCommand> begin(String database, int generation, OptionalInt writer, int failures) {
        return kit.spawn(
                placement.apply(GenerationMessagesTest.spec(database, generation, writer, failures), owner.getRef()));
    }

    private ActorRef<GenerationCommand> start(String database, int generation) {
        return begin(database, generation, OptionalInt.empty(), 0);
    }

    private ActorRef<GenerationCommand> startAfter(int failures, int generation) {
        return begin("db", generation, OptionalInt.empty(), failures);
    }

    private ActorRef<GenerationCommand> candidate(String database, int generation, int writer) {
        return begin(database, generation, OptionalInt.of(writer), 0);
    }

    private void end(ActorRef<GenerationCommand> generation) {
        kit.stop(generation);
    }

    private void expectHere(int generation) {
        assertEquals(generation, here.receiveMessage().generation());
    }

    private static void expectAt(TestProbe<GenerationHost.Begin> other, int generation) {
        assertEquals(generation, other.receiveMessage().spec().generation());
    }

    @Test
    void givenANodeThatKeepsTheDirectory_whenTheDatabaseWakes_thenItGoesThereUnlessThatIsFullOrAStartHasFailed() {
        nodes(1);
        start("kept", 2);
        expectAt(others.getFirst(), 2);
        begin("kept", 3, OptionalInt.empty(), 1);
        expectHere(3);
        othersAreFull.set(true);
        start("kept", 4);
        expectHere(4);
    }

    private static Optional<CpuLoad> load(double share) {
        return Optional.of(new CpuLoad(1, share, share, 0, share >= CpuLoad.SHORT));
    }

    @Test
    void givenANodeThatIsShortOfCpuTime_whenADatabaseWakes_thenItGoesToOneThatIsKnownToHaveTimeAndMemory() {
        nodes(1);
        cpuHere.set(load(1));
        start("beside an earlier release", 2);
        expectHere(2);
        cpuThere.set(load(0.9));
        start("all short", 3);
        expectHere(3);
        cpuThere.set(load(0.1));
        start("db", 4);
        expectAt(others.getFirst(), 4);
        othersAreFull.set(true);
        start("no memory", 5);
        expectHere(5);
    }

    @Test
    void givenAnotherNodeThatIsShortOfCpuTime_thenNeitherAKeptDirectoryNorAChangeOfSizeLeadsThere() {
        nodes(1);
        cpuHere.set(load(0.1));
        cpuThere.set(load(1));
        start("kept", 2);
        expectHere(2);
        candidate("kept", 3, 2);
        expectHere(3);
    }

    private boolean claimThere(boolean withStandby) {
        GenerationSpec spec = GenerationMessagesTest.spec("db", 2, OptionalInt.empty(), 0);
        return placement.claim(
                new Relocation.Destination(Optional.of("there"), 1, withStandby),
                "db",
                2,
                spec.image(),
                spec.profile());
    }

    @Test
    void givenAClaimedNode_thenTheCandidateGoesThere_butNoneIsClaimedOnWhichTheWriterHasHung() {
        nodes(1);
        start("db", 2);
        expectHere(2);
        candidate("db", 3, 2);
        expectAt(others.getFirst(), 3);

        assertTrue(claimThere(false));
        candidate("db", 4, 2);
        expectAt(others.getFirst(), 4);

        placement.avoidNodeOf("db", 4);
        assertFalse(claimThere(false));
    }

    @Test
    void givenAStandby_thenANodeIsClaimedOnlyIfAThirdOneRemainsForIt() {
        nodes(1);
        assertFalse(claimThere(true));

        kit.system()
                .receptionist()
                .tell(Receptionist.register(
                        GenerationHost.KEY,
                        kit.<GenerationHost.Begin>createTestProbe().getRef()));
        awaitNodes(2);

        assertTrue(claimThere(true));
    }

    @Test
    void givenNoOtherNode_whenACandidateBegins_thenItIsHere() {
        nodes(0);
        start("db", 2);
        expectHere(2);
        candidate("db", 3, 2);
        expectHere(3);
    }

    @Test
    void givenAnotherNode_whenTheWriterMovesAgainAndAgain_thenItGoesToTheOtherNodeEachTimeAndStartsAreHere() {
        nodes(1);
        ActorRef<GenerationCommand> writer = start("db", 2);
        expectHere(2);
        ActorRef<GenerationCommand> there = candidate("db", 3, 2);
        expectAt(others.getFirst(), 3);
        end(writer);
        candidate("db", 4, 3);
        expectHere(4);
        end(there);
        start("other", 2);
        expectHere(2);
    }

    @Test
    void givenTwoOtherNodes_whenCandidatesBegin_thenTheyAreSpread() {
        nodes(2);
        start("a", 2);
        start("b", 2);
        candidate("a", 3, 2);
        candidate("b", 3, 2);
        assertEquals(
                Set.of("a", "b"),
                Stream.concat(
                                Stream.of(others.getFirst().receiveMessage()),
                                Stream.of(others.getLast().receiveMessage()))
                        .map(begin -> begin.spec().databaseId())
                        .collect(Collectors.toSet()));
    }

    @Test
    void givenTwoOtherNodes_whenTwoCandidatesBeginAtOnce_thenTheyNeverGoToTheSame() {
        nodes(2);
        for (int pair = 0; pair < 200; pair++) {
            List<ActorRef<GenerationCommand>> both = Stream.of("a" + pair, "b" + pair)
                    .parallel()
                    .map(database -> candidate(database, 3, 2))
                    .toList();
            others.forEach(other -> expectAt(other, 3));
            // Unanswered, they would end by themselves during a later pair, and could leave the nodes uneven.
            both.forEach(this::end);
        }
    }

    @Test
    void givenACandidateThatCameToNothing_whenAnotherBegins_thenItIsSomewhereElse() {
        nodes(1);
        start("db", 2);
        expectHere(2);
        end(candidate("db", 3, 2));
        expectAt(others.getFirst(), 3);
        end(candidate("db", 4, 2));
        expectHere(4);
        candidate("db", 5, 2);
        expectAt(others.getFirst(), 5);
    }

    private void standby(int generation, int writer, int failures) {
        kit.spawn(placement.apply(GenerationMessagesTest.standby(generation, writer, failures), owner.getRef()));
    }

    private boolean hasBetterNode(int standby, int writer) {
        return placement.hasBetterNodeForStandby("db", standby, writer, "image", ServerProfile.L1);
    }

    @Test
    void givenAWriterOnAnotherNode_thenItsStandbyGoesToAThirdOneOnceThatExists() {
        nodes(1);
        candidate("db", 3, 2);
        expectAt(others.getFirst(), 3);
        standby(4, 3, 0);
        expectHere(4);
        assertFalse(hasBetterNode(4, 3));

        TestProbe<GenerationHost.Begin> third = kit.createTestProbe();
        kit.system().receptionist().tell(Receptionist.register(GenerationHost.KEY, third.getRef()));
        awaitNodes(2);

        assertTrue(hasBetterNode(4, 3));
        standby(5, 3, 0);
        expectAt(third, 5);
        assertFalse(hasBetterNode(5, 3));
        standby(6, 3, 1);
        expectAt(third, 6);
        standby(7, 3, 2);
        expectHere(7);
    }

    @Test
    void aStandbyAvoidsTheWritersNodeThenTheActorsAndThenTheirZone() {
        List<StandbySite> safestFirst = List.of(
                new StandbySite(false, false, StandbySite.mayShareZone(Optional.of("a"), Optional.of("b"))),
                new StandbySite(false, false, StandbySite.mayShareZone(Optional.of("a"), Optional.empty())),
                new StandbySite(false, true, false),
                new StandbySite(true, false, StandbySite.mayShareZone(Optional.of("a"), Optional.of("a"))));

        assertEquals(
                safestFirst,
                safestFirst.reversed().stream()
                        .sorted(StandbySite.SAFEST_FIRST)
                        .distinct()
                        .toList());
    }

    @Test
    void givenStartsThatCameToNothing_whenTheyGoOn_thenEachOtherNodeHasATurnAndThenThisOne() {
        nodes(2);
        startAfter(1, 3);
        expectHere(3);
        startAfter(2, 4);
        startAfter(3, 5);
        assertEquals(
                Set.of(4, 5),
                others.stream()
                        .map(other -> other.receiveMessage().spec().generation())
                        .collect(Collectors.toSet()));
        startAfter(4, 6);
        expectHere(6);
    }

    @Test
    void givenNoOtherNode_whenStartsCameToNothing_thenTheNextIsHere() {
        nodes(0);
        startAfter(4, 6);
        expectHere(6);
    }

    @Test
    void givenAnotherNodeThatIsGone_whenACandidateBegins_thenItIsHere() {
        nodes(1);
        start("db", 2);
        expectHere(2);
        others.getFirst().stop();
        awaitNodes(0);
        candidate("db", 3, 2);
        expectHere(3);
    }

    @Test
    void givenAClosedNode_whenGenerationsBegin_thenAllAreOnTheOpenOne() {
        nodes(1);
        openHere.set(false);
        start("db", 2);
        expectAt(others.getFirst(), 2);
        candidate("db", 3, 2);
        expectAt(others.getFirst(), 3);
    }

    @Test
    void givenOnlyAClosedNode_whenADatabaseWakes_thenItIsHere() {
        openHere.set(false);
        start("db", 2);
        expectHere(2);
    }

    @Test
    void givenTimelinesThatRecordABuild_whenTheyBegin_thenOnlyNodesWithThatBuildAreUsed() {
        nodes(1);

        beginOn("image-of-there", 2, OptionalInt.empty(), 0);
        expectAt(others.getFirst(), 2);
        beginOn("image-of-there", 3, OptionalInt.of(2), 0);
        expectAt(others.getFirst(), 3);
        beginOn("image-of-there-on-here", 4, OptionalInt.empty(), 2);
        expectHere(4);
        openHere.set(false);
        beginOn("image-of-there-on-here", 5, OptionalInt.of(4), 0);
        expectHere(5);
        beginOn("image-of-nowhere", 6, OptionalInt.empty(), 2);
        expectHere(6);
    }

    @Test
    void givenABuildThatOnlyAClosedNodeOrTheWritersNodeHas_thenADatabaseHasNoNodeToMoveTo() {
        nodes(1);
        beginOn("image-on-here", 2, OptionalInt.empty(), 0);
        expectHere(2);
        assertTrue(placement.hasOpenNode("db", "image-on-here", OptionalInt.empty()));
        assertFalse(placement.hasOpenNode("db", "image-on-here", OptionalInt.of(2)));
        openHere.set(false);
        assertFalse(placement.hasOpenNode("db", "image-on-here", OptionalInt.empty()));
        assertFalse(placement.hasOpenNode("db", "image-on-nowhere", OptionalInt.empty()));
        assertTrue(placement.hasOpenNode("db", "image-on-there", OptionalInt.empty()));
    }

    private void beginOn(String image, int generation, OptionalInt writer, int failures) {
        GenerationSpec any = GenerationMessagesTest.spec("db", generation, writer, failures);
        GenerationSpec spec = generationSpec(
                "db",
                "app",
                "tnt_1",
                image,
                any.base(),
                generation,
                0,
                any.profile(),
                writer,
                failures,
                Optional.empty());
        kit.spawn(placement.apply(spec, owner.getRef()));
    }

    @Test
    void givenAWriterHasHungOnANode_thenItsSuccessorsAvoidThatNode_whileAnotherRemains() {
        nodes(1);
        start("db", 2);
        expectHere(2);

        placement.avoidNodeOf("db", 2);
        start("db", 3);
        expectAt(others.getFirst(), 3);
        start("other", 2);
        expectHere(2);

        placement.avoidNodeOf("db", 3);
        start("db", 4);
        expectHere(4);
    }

    @Test
    void givenAWriterHasHungOnANode_whenStartsFailElsewhere_thenThatNodeHasItsTurnAgain() {
        nodes(1);
        start("db", 2);
        expectHere(2);
        placement.avoidNodeOf("db", 2);

        startAfter(3, 6);
        expectHere(6);
    }

    @Test
    void givenAWriterHasHungOnTheOnlyNode_thenTheNextOneRunsThereToo() {
        nodes(0);
        start("db", 2);
        expectHere(2);
        placement.avoidNodeOf("db", 2);

        start("db", 3);
        expectHere(3);
    }
}
