package io.spg99.server.storage;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.storage.PageserverGate.Host;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.cluster.MemberStatus;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which Pageservers get timelines while one of an earlier release is in the cluster. */
class PageserverGateTest {

    private static final List<TimelineId> TIMELINES = IntStream.range(0, 64)
            .mapToObj(number -> new TimelineId(UUID.nameUUIDFromBytes(new byte[] {(byte) number})
                    .toString()
                    .replace("-", "")))
            .toList();

    private final ReceptionistPageservers listed = new ReceptionistPageservers();
    private final ActorSystem<Receptionist.Listing> system = ActorSystem.create(
            listed.follow(),
            "gate",
            ConfigFactory.parseString("pekko.actor.provider = local").withFallback(ConfigFactory.defaultReference()));
    private final Map<ActorRef<PageserverCommand>, Host> hosts = new HashMap<>();
    private final PageserverGate gate =
            new PageserverGate(listed, pageserver -> Objects.requireNonNull(hosts.get(pageserver)));

    /** The questions to the catalog, which the test answers. */
    private final List<CompletableFuture<Boolean>> questions = new ArrayList<>();

    @AfterEach
    void stop() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private ActorRef<PageserverCommand> start(Host host) {
        ActorRef<PageserverCommand> pageserver =
                system.systemActorOf(Behaviors.ignore(), "pageserver-" + hosts.size(), Props.empty());
        hosts.put(pageserver, host);
        system.receptionist().tell(Receptionist.register(ReceptionistPageservers.KEY, pageserver));
        awaitListed(pageserver, true);
        return pageserver;
    }

    private void stop(ActorRef<PageserverCommand> pageserver) {
        system.receptionist().tell(Receptionist.deregister(ReceptionistPageservers.KEY, pageserver));
        awaitListed(pageserver, false);
    }

    private void awaitListed(ActorRef<PageserverCommand> pageserver, boolean wanted) {
        Awaitility.await("the receptionist's listing")
                .pollInterval(Duration.ofMillis(5))
                .until(() -> listed.all().contains(pageserver) == wanted);
    }

    private static Host without(StoredFormat format) {
        return new Host(true, Optional.of(format));
    }

    private void openCatalog() {
        gate.onCatalogOpen(format -> {
            questions.add(new CompletableFuture<>());
            return questions.getLast();
        });
    }

    /** Uses the gate, so that it asks, and answers. */
    private void answerShared(boolean shared) {
        working();
        questions.getLast().complete(shared);
    }

    private Set<ActorRef<PageserverCommand>> working() {
        return TIMELINES.stream()
                .flatMap(timeline -> gate.of(timeline).stream())
                .collect(toSet());
    }

    @Test
    void givenSharedLayers_whenAnOlderPageserverJoins_thenItGetsNoTimelineEvenAsTheLastOne() {
        openCatalog();
        ActorRef<PageserverCommand> current = start(Host.CURRENT);
        ActorRef<PageserverCommand> older = start(without(StoredFormat.V18));

        answerShared(true);
        assertEquals(Set.of(current), working());
        assertEquals(List.of(older), gate.refused());

        stop(current);
        assertEquals(Set.of(), working());
        assertEquals(List.of(older), gate.all());
    }

    @Test
    void givenNoSharedLayers_whenTheVersionsAreMixed_thenEachTimelineKeepsItsPageserver() {
        openCatalog();
        ActorRef<PageserverCommand> older = start(without(StoredFormat.V18));

        answerShared(false);
        assertEquals(Set.of(older), working());

        ActorRef<PageserverCommand> current = start(Host.CURRENT);
        assertEquals(Set.of(older, current), working());
        TIMELINES.forEach(timeline -> assertEquals(listed.of(timeline), gate.of(timeline)));
        assertEquals(List.of(), gate.refused());
        assertEquals(1, questions.size());
    }

    @Test
    void givenAnOlderPageserverThatHadWork_whenItReturnsAfterABranch_thenItIsRefused() {
        openCatalog();
        ActorRef<PageserverCommand> before = start(without(StoredFormat.V18));
        answerShared(false);
        stop(before);

        ActorRef<PageserverCommand> after = start(without(StoredFormat.V18));
        assertEquals(Set.of(), working());
        answerShared(true);

        assertEquals(Set.of(), working());
        assertEquals(List.of(after), gate.refused());
    }

    @Test
    void givenACatalogThatIsClosedOrSlowOrFails_thenAnOlderPageserverWaitsForItsAnswer() {
        ActorRef<PageserverCommand> current = start(Host.CURRENT);
        ActorRef<PageserverCommand> older = start(without(StoredFormat.V18));
        assertEquals(Set.of(current), working());

        openCatalog();
        assertEquals(Set.of(current), working());
        questions.getLast().completeExceptionally(new IOException("the catalog is unavailable"));
        assertEquals(Set.of(current), working());
        assertEquals(List.of(), gate.refused());

        answerShared(false);
        assertEquals(Set.of(current, older), working());
        assertEquals(2, questions.size());
    }

    @Test
    void givenAPageserverWithoutAFormat_thenItWorksUntilThatFormatIsUsed() {
        for (StoredFormat format : StoredFormat.values()) {
            gate.onCatalogOpen(asked -> CompletableFuture.completedStage(asked.compareTo(format) < 0));
            ActorRef<PageserverCommand> before = start(without(format));
            assertEquals(Set.of(before), working());
            stop(before);

            gate.onCatalogOpen(asked -> CompletableFuture.completedStage(asked.compareTo(format) <= 0));
            ActorRef<PageserverCommand> after = start(without(format));
            assertEquals(Set.of(), working());
            assertEquals(List.of(after), gate.refused());
            stop(after);
        }
    }

    /** A member that does not know the node yet could begin a seal after the catalog has answered. */
    @Test
    void givenANodeThatIsStillJoining_thenItGetsNoWorkAndTheCatalogIsNotAsked() {
        openCatalog();
        start(Host.UNSETTLED);

        assertEquals(Set.of(), working());
        assertEquals(List.of(), questions);
    }

    @Test
    void givenAMember_thenItsMarkerAndItsStatusSayWhatIsKnownOfIt() {
        Set<String> older = Set.of("pageserver");
        Set<String> previous = Set.of("pageserver", "reads-format-17");
        Set<String> current =
                Stream.of(StoredFormat.values()).map(StoredFormat::role).collect(toSet());

        assertEquals(without(StoredFormat.V18), Host.of(previous, MemberStatus.up()));
        assertEquals(Host.UNSETTLED, Host.of(previous, MemberStatus.joining()));
        assertEquals(without(StoredFormat.V17), Host.of(older, MemberStatus.up()));
        assertEquals(Host.CURRENT, Host.of(current, MemberStatus.up()));
        for (MemberStatus status : List.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.leaving())) {
            assertEquals(Host.UNSETTLED, Host.of(older, status));
            assertEquals(Host.CURRENT, Host.of(current, status));
        }
        for (MemberStatus status : List.of(MemberStatus.exiting(), MemberStatus.down())) {
            assertEquals(Host.UNSETTLED, Host.of(older, status));
            assertEquals(Host.UNSETTLED, Host.of(current, status));
        }
    }
}
