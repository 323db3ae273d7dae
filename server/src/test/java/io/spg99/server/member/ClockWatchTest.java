package io.spg99.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.SteadyClock;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Slow;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Slow.Cluster
class ClockWatchTest {
    @RegisterExtension
    private final TestMembers members = new TestMembers(ConfigFactory.empty());

    @Test
    void givenTwoRightNodes_whenOneJoinsWhoseClockIsAhead_thenItHasTheirTimeBeforeItMayWork() throws Exception {
        List<ActorSystem<Void>> systems = Stream.of(NodeRole.CONTROL, NodeRole.GATEWAY, NodeRole.GATEWAY)
                .map(role -> members.<Void>begin(role, Behaviors.empty(), Optional.empty()))
                .toList();
        systems.forEach(TestMembers::awaitUp);
        systems.forEach(system -> Awaitility.await("it knows all members")
                .until(() -> Cluster.get(system).state().members().size() == 3));
        AtomicReference<Duration> suspended = new AtomicReference<>(Duration.ZERO);
        List<ClusterClock> clocks = Stream.of(0, 0, 90)
                .map(minutes -> new ClusterClock(
                        () -> Instant.now().plus(suspended.get().plusMinutes(minutes)), SteadyClock.CLOCK))
                .toList();

        List<CompletableFuture<Void>> compared = Stream.of(0, 1, 2)
                .map(i -> ClockWatch.start(systems.get(i), clocks.get(i)))
                .toList();

        Awaitility.await("the clocks are compared")
                .until(() -> compared.stream().allMatch(CompletableFuture::isDone));
        assertEquals(
                List.of(0L, 0L, 1L),
                clocks.stream().map(clock -> clock.error().toHours()).toList());

        // The machine of all three resumes. Their steady clock has stood still.
        suspended.set(Duration.ofHours(8));
        Awaitility.await("the clocks are compared again").until(() -> {
            assertEquals(Duration.ZERO, clocks.getFirst().confirmedError());
            return clocks.getFirst().error().isZero()
                    && clocks.getLast().confirmedError().toHours() == 1;
        });
    }

    @Test
    void givenANodeThatBeganAloneWithAClockThatIsAhead_whenOnlyOneOfTwoOthersAnswers_thenItUsesThatTime() {
        ActorSystem<Void> first = members.join(NodeRole.CONTROL, Behaviors.empty());
        ClusterClock ahead = wrongBy(Duration.ofMinutes(90));
        Awaitility.await("it may work").until(ClockWatch.start(first, ahead)::isDone);
        members.join(NodeRole.GATEWAY, Behaviors.empty());
        ActorSystem<Void> right = members.join(NodeRole.GATEWAY, Behaviors.empty());

        var _ = ClockWatch.start(right, wrongBy(Duration.ZERO));

        Awaitility.await("it has the right time").until(() -> ahead.error().toHours() == 1);
    }

    @Test
    void givenOneOtherNodeWhoseTimeWasAgreed_whenANodeStartsWhoseClockIsBehind_thenItHasThatTime() {
        ActorSystem<Void> remaining = members.join(NodeRole.CONTROL, Behaviors.empty());
        ClusterClock right = wrongBy(Duration.ZERO);
        // A node that has left since had the same time.
        right.compareWith(List.of(right.leadOf(Instant.now())));
        var _ = ClockWatch.start(remaining, right);
        ClusterClock behind = wrongBy(Duration.ofMinutes(-90));

        CompletableFuture<Void> compared = ClockWatch.start(members.join(NodeRole.GATEWAY, Behaviors.empty()), behind);

        Awaitility.await("the clocks are compared").until(compared::isDone);
        assertEquals(-1, behind.confirmedError().toHours());
        assertEquals(Duration.ZERO, right.error());
    }

    private static ClusterClock wrongBy(Duration error) {
        return new ClusterClock(Clock.offset(Clock.systemUTC(), error), SteadyClock.CLOCK);
    }

    @Test
    void givenAMemberThatNeverAnswers_whenANodeStarts_thenItsWaitEnds() {
        members.join(NodeRole.CONTROL, Behaviors.empty());
        ActorSystem<Void> starting = members.join(NodeRole.GATEWAY, Behaviors.empty());

        CompletableFuture<Void> compared =
                ClockWatch.start(starting, new ClusterClock(Clock.systemUTC(), SteadyClock.CLOCK), Duration.ZERO);

        Awaitility.await("the wait ends").until(compared::isDone);
    }
}
