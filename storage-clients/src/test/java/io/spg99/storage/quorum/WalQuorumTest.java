package io.spg99.storage.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.SafekeeperReply.Promised;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

@Slow.Storage
class WalQuorumTest {

    private static final SafekeeperId SK1 = SafekeeperId.ALL.get(0);
    private static final SafekeeperId SK2 = SafekeeperId.ALL.get(1);
    private static final SafekeeperId SK3 = SafekeeperId.ALL.get(2);
    private static final TimelineId TIMELINE = new TimelineId("00112233445566778899aabbccddeeff");
    private static final Lsn START = new Lsn(0x100000);
    private static final TimelineBase BASE = new TimelineBase(TIMELINE, 1, 1 << 20, START, new byte[100]);
    private static final WriterAddress WRITER = new WriterAddress("localhost", 1, null, false);

    /** No test reaches this deadline. A test of the deadline starts a quorum of its own. */
    private static final WalQuorumSettings QUICK = withDeadline(Duration.ofDays(1));

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create();

    private final Map<SafekeeperId, TestProbe<SafekeeperCommand>> probes = new HashMap<>();
    private final TestProbe<QuorumReply> asker = kit.createTestProbe(QuorumReply.class);
    private final TestProbe<QuorumEvent> owner = kit.createTestProbe(QuorumEvent.class);
    private final TestProbe<QuorumEvent.Chosen> choices = kit.createTestProbe(QuorumEvent.Chosen.class);
    private final TestProbe<QuorumEvent.Advanced> advances = kit.createTestProbe(QuorumEvent.Advanced.class);

    private final TestProbe<QuorumEvent.Missing> absences = kit.createTestProbe(QuorumEvent.Missing.class);

    /** Hears of everything; what is said often goes elsewhere. */
    private final ActorRef<QuorumEvent> listener = kit.spawn(Behaviors.receiveMessage(event -> {
        switch (event) {
            case QuorumEvent.Advanced advanced -> advances.getRef().tell(advanced);
            case QuorumEvent.Chosen chosen -> choices.getRef().tell(chosen);
            case QuorumEvent.Unfollowable unfollowable -> owner.getRef().tell(unfollowable);
            case QuorumEvent.Waiting waiting -> owner.getRef().tell(waiting);
            case QuorumEvent.Surveyed surveyed -> owner.getRef().tell(surveyed);
            case QuorumEvent.Missing missing -> absences.getRef().tell(missing);
        }
        return Behaviors.same();
    }));

    private final Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable = new ConcurrentHashMap<>();
    private final AtomicReference<Map<SafekeeperId, Long>> lags = new AtomicReference<>(Map.of());
    private final ActorRef<QuorumCommand> quorum;

    WalQuorumTest() {
        for (SafekeeperId id : SafekeeperId.ALL) {
            TestProbe<SafekeeperCommand> probe = kit.createTestProbe(SafekeeperCommand.class);
            probes.put(id, probe);
            reachable.put(id, probe.getRef());
        }
        quorum = kit.spawn(WalQuorum.create(BASE, () -> reachable, QUICK, lags::set));
    }

    private static WalQuorumSettings withDeadline(Duration deadline) {
        return new WalQuorumSettings(
                deadline,
                Duration.ofMillis(100),
                Duration.ofMillis(200),
                Duration.ofMillis(20),
                Duration.ofMillis(100));
    }

    private ActorRef<QuorumCommand> givingUpAfter(Duration deadline) {
        return kit.spawn(WalQuorum.create(BASE, () -> reachable, withDeadline(deadline), lags -> {}));
    }

    private static Lsn at(long offset) {
        return START.plus(offset);
    }

    private static WalHistory history() {
        return BASE.history();
    }

    private static WalSource source(SafekeeperId id) {
        return new WalSource(id, id.value(), 1, null);
    }

    private static Promised promised(SafekeeperId id, int generation, WalHistory history, long flushed) {
        return promised(id, generation, history.last().generation(), history, flushed);
    }

    private static Promised promised(
            SafekeeperId id, int generation, int established, WalHistory history, long flushed) {
        return new Promised(
                id, TIMELINE, generation, established, history, at(flushed), BASE.start(), source(id), List.of());
    }

    /** The next command of that kind; retries of others are passed over. */
    private <T extends SafekeeperCommand> T expect(SafekeeperId id, Class<T> kind) {
        TestProbe<SafekeeperCommand> probe = probe(id);
        SafekeeperCommand next = probe.receiveMessage();
        while (!kind.isInstance(next)) {
            next = probe.receiveMessage();
        }
        return kind.cast(next);
    }

    private TestProbe<SafekeeperCommand> probe(SafekeeperId id) {
        TestProbe<SafekeeperCommand> probe = probes.get(id);
        if (probe == null) {
            throw new IllegalStateException("no such Safekeeper: " + id);
        }
        return probe;
    }

    private void promise(SafekeeperId id, int generation, WalHistory history, long flushed) {
        expect(id, SafekeeperCommand.Promise.class).replyTo().tell(promised(id, generation, history, flushed));
    }

    private SafekeeperCommand.Establish establish(SafekeeperId id) {
        SafekeeperCommand.Establish establish = expect(id, SafekeeperCommand.Establish.class);
        establish
                .replyTo()
                .tell(new SafekeeperReply.Established(id, TIMELINE, establish.generation(), establish.end()));
        return establish;
    }

    private QuorumReply.Prepared prepared(int generation) {
        quorum.tell(prepare(generation, asker.getRef(), listener));
        promise(SK1, generation, history(), 100);
        promise(SK2, generation, history(), 100);
        establish(SK1);
        establish(SK2);
        return asker.expectMessageClass(QuorumReply.Prepared.class);
    }

    private static SafekeeperReply.Position report(
            SafekeeperId id,
            TimelineId timeline,
            int promised,
            int generation,
            Lsn flushed,
            boolean following,
            boolean full) {
        return new SafekeeperReply.Position(
                id, timeline, promised, generation, flushed, following, full, source(id.seat()), true, false, null);
    }

    private void position(SafekeeperId id, ActorRef<SafekeeperReply> to, int generation, long flushed) {
        to.tell(report(id, TIMELINE, generation, generation, at(flushed), true, false));
    }

    // QuorumDecision

    @Test
    void givenAYoungerGeneration_whenChoosing_thenItWinsOverAFurtherPosition() {
        WalHistory old = history().append(2, at(100));
        WalHistory young = history().append(2, at(100)).append(3, at(200));

        QuorumDecision decision =
                QuorumDecision.choose(List.of(promised(SK1, 4, old, 900), promised(SK2, 4, young, 300)));

        assertEquals(at(300), decision.end());
        assertEquals(young, decision.history());
        assertEquals(List.of(source(SK2)), decision.donors());
    }

    @Test
    void givenALogEstablishedForAGenerationWithoutAByte_whenChoosing_thenItWinsOverWhatThatHasLeftOut() {
        WalHistory left = history().append(3, at(100));
        WalHistory chosen = history().append(2, at(100));

        QuorumDecision decision =
                QuorumDecision.choose(List.of(promised(SK1, 7, 3, left, 400), promised(SK2, 7, 6, chosen, 300)));

        assertEquals(at(300), decision.end());
        assertEquals(chosen, decision.history());
        assertEquals(List.of(source(SK2)), decision.donors());
    }

    @Test
    void givenOnePromise_whenChoosing_thenNothingIsDecided() {
        assertThrows(
                IllegalArgumentException.class, () -> QuorumDecision.choose(List.of(promised(SK1, 4, history(), 100))));
    }

    // The conversation

    @Test
    void givenTwoPromises_whenTheThirdIsSilent_thenPreparedAndMayBeServed() {
        QuorumReply.Prepared prepared = prepared(2);

        assertEquals(at(100), prepared.end());
        assertEquals(List.of(source(SK1), source(SK2)), prepared.sources());
        assertEquals(
                at(100), expect(SK1, SafekeeperCommand.QuorumPosition.class).lsn());
    }

    @Test
    void givenOneAnswer_whenTheDeadlinePasses_thenUnavailable() {
        givingUpAfter(Duration.ofMillis(800)).tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);

        asker.expectMessageClass(QuorumReply.Unavailable.class);
    }

    @Test
    void givenAHigherPromise_whenPreparing_thenSuperseded() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        SafekeeperCommand.Promise promise = expect(SK1, SafekeeperCommand.Promise.class);
        promise.replyTo().tell(new SafekeeperReply.Refused(SK1, TIMELINE, 2, 7, false));

        asker.expectMessage(new QuorumReply.Superseded(2, 7));
    }

    @Test
    void givenANumberPromisedToAnotherOwner_whenPreparing_thenSupersededAtOnce() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        taken(SK2, 2);

        asker.expectMessage(new QuorumReply.Superseded(2, 2));
    }

    @Test
    void givenTwoPromises_whenTheThirdWasGivenToAnotherOwner_thenItIsTakenOverOnceThisOneIsPrepared() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        promise(SK2, 2, history(), 180);
        taken(SK3, 2);
        establish(SK1);
        establish(SK2);
        asker.expectMessageClass(QuorumReply.Prepared.class);

        SafekeeperCommand.Promise again = expect(SK3, SafekeeperCommand.Promise.class);
        while (!again.won()) {
            again = expect(SK3, SafekeeperCommand.Promise.class);
        }
        again.replyTo().tell(promised(SK3, 2, history(), 100));
        assertEquals(again.ownerToken(), establish(SK3).ownerToken());
    }

    private void taken(SafekeeperId id, int generation) {
        expect(id, SafekeeperCommand.Promise.class)
                .replyTo()
                .tell(new SafekeeperReply.Refused(id, TIMELINE, generation, generation, true));
    }

    @Test
    void givenTwoLivesOfAQuorum_whenTheyAskForPromises_thenTheyAreTwoOwners() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        SafekeeperCommand.Promise first = expect(SK1, SafekeeperCommand.Promise.class);
        ActorRef<QuorumCommand> next = kit.spawn(WalQuorum.create(BASE, () -> reachable, QUICK, lags -> {}));
        kit.stop(quorum);

        next.tell(prepare(2, asker.getRef(), listener));

        SafekeeperCommand.Promise second = expect(SK1, SafekeeperCommand.Promise.class);
        while (second.replyTo().equals(first.replyTo())) {
            assertEquals(first.ownerToken(), second.ownerToken());
            second = expect(SK1, SafekeeperCommand.Promise.class);
        }
        assertNotEquals(first.ownerToken(), second.ownerToken());
    }

    @Test
    void givenAnUnknownTimeline_whenPreparing_thenItIsNoVote() {
        givingUpAfter(Duration.ofMillis(800)).tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        expect(SK2, SafekeeperCommand.Promise.class).replyTo().tell(new SafekeeperReply.UnknownTimeline(SK2, TIMELINE));

        asker.expectMessageClass(QuorumReply.Unavailable.class);
    }

    @Test
    void givenAThirdThatIsAhead_whenItsPromiseComesAfterTheChoice_thenWhatItHasMoreIsLeftOut() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        promise(SK2, 2, history(), 100);
        assertEquals(at(100), establish(SK1).end());
        expect(SK2, SafekeeperCommand.Establish.class);
        promise(SK3, 2, history(), 180);

        assertEquals(at(100), establish(SK2).end());
        assertEquals(
                at(100), asker.expectMessageClass(QuorumReply.Prepared.class).end());
        assertEquals(at(100), establish(SK3).end());
    }

    @Test
    void givenTwoThatAreEqual_whenTheChoiceIsMade_thenTheOwnerHearsOfItFirst() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        promise(SK2, 2, history(), 100);

        QuorumEvent.Chosen chosen = choices.receiveMessage();
        assertEquals(at(100), chosen.end());
        assertEquals(2, chosen.sources().size());
        asker.expectNoMessage(Duration.ofMillis(20));
    }

    @Test
    void givenOneThatHasToFetch_whenTheChoiceIsMade_thenTheOwnerWaits() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        promise(SK2, 2, history(), 180);

        establish(SK1);
        establish(SK2);
        asker.expectMessageClass(QuorumReply.Prepared.class);
        choices.expectNoMessage(Duration.ofMillis(20));
    }

    @Test
    void givenAVoteLostWithItsDisk_whenEstablishing_thenAnotherNumberIsNeeded() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        promise(SK2, 2, history(), 100);
        establish(SK1);
        expect(SK2, SafekeeperCommand.Establish.class)
                .replyTo()
                .tell(new SafekeeperReply.UnknownTimeline(SK2, TIMELINE));

        asker.expectMessage(new QuorumReply.Superseded(2, 2));
    }

    @Test
    void givenAChoice_whenItWasInVainAndIsAskedForAgain_thenAnotherNumberIsNeeded() {
        // The choice must be made before the deadline, also on a busy machine.
        ActorRef<QuorumCommand> hurried = givingUpAfter(Duration.ofSeconds(5));
        hurried.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        promise(SK2, 2, history(), 100);
        expect(SK1, SafekeeperCommand.Establish.class);
        asker.expectMessageClass(QuorumReply.Unavailable.class);

        hurried.tell(prepare(2, asker.getRef(), listener));

        asker.expectMessage(new QuorumReply.Superseded(2, 2));
    }

    @Test
    void givenALogThatWasNeverEstablished_whenThereHasBeenAGeneration_thenTheTwoOthersAreHeard() {
        WalHistory written = history().append(2, at(100));
        quorum.tell(prepare(4, asker.getRef(), listener));
        promise(SK1, 4, history(), 100);
        promise(SK2, 4, written, 180);
        asker.expectNoMessage(Duration.ofMillis(50));
        promise(SK3, 4, written, 190);

        assertEquals(at(190), establish(SK3).end());
    }

    @Test
    void givenAnEstablishedSafekeeper_whenItIsCreatedAgain_thenItIsRestored() {
        prepared(2);
        expect(SK3, SafekeeperCommand.Promise.class).replyTo().tell(promised(SK2, 2, history(), 100));
        establish(SK1);
        promise(SK3, 2, history(), 100);
        establish(SK3);

        assertEquals(2, expect(SK2, SafekeeperCommand.Restore.class).generation());
    }

    /** Prepares generation 2 and restores sk3. */
    private SafekeeperCommand.Establish restored() {
        prepared(2);
        expect(SK3, SafekeeperCommand.Promise.class).replyTo().tell(new SafekeeperReply.UnknownTimeline(SK3, TIMELINE));
        establish(SK1);
        establish(SK2);

        SafekeeperCommand.Restore restore = expect(SK3, SafekeeperCommand.Restore.class);
        assertEquals(2, restore.generation());
        restore.replyTo().tell(new SafekeeperReply.Restored(SK3, TIMELINE, source(SK3)));
        return establish(SK3);
    }

    @Test
    void givenALostDisk_whenBothOthersConfirm_thenItIsRestoredAndEstablished() {
        assertEquals(List.of(source(SK1), source(SK2)), restored().donors());
    }

    @Test
    void givenAReplacedStore_whenAnotherSaysSo_thenItsPromiseIsNone() {
        SafekeeperId successor = SK1.store(2, "9f31c07a");
        quorum.tell(prepare(2, asker.getRef(), listener));
        promise(SK1, 2, history(), 100);
        Promised knows = new Promised(
                SK2, TIMELINE, 2, 1, history(), at(100), BASE.start(), source(SK2), List.of(successor, SK2, SK3));

        expect(SK2, SafekeeperCommand.Promise.class).replyTo().tell(knows);

        expect(SK1, SafekeeperCommand.Promise.class)
                .replyTo()
                .tell(promised(SK1, 2, history(), 100)); // asked again, and passed over again
        asker.expectNoMessage(Duration.ofMillis(100));
        promise(SK3, 2, history(), 100);
        establish(SK2);
        establish(SK3);
        asker.expectMessageClass(QuorumReply.Prepared.class);
    }

    @Test
    void givenAFollowedWriter_whenANewStoreAnswers_thenItIsAttachedAndTheFormerIsShutOut() {
        SafekeeperId successor = SK1.store(2, "9f31c07a");
        prepared(2);
        quorum.tell(new QuorumCommand.Follow(2, WRITER, asker.getRef(), listener));
        SafekeeperCommand.Attach former = expect(SK1, SafekeeperCommand.Attach.class);
        position(SK1, former.replyTo(), 2, 200);
        position(SK2, expect(SK2, SafekeeperCommand.Attach.class).replyTo(), 2, 200);
        asker.expectMessageClass(QuorumReply.Following.class);
        assertTrue(former.isFor(SK1));

        expect(SK1, SafekeeperCommand.GetPosition.class)
                .replyTo()
                .tell(new SafekeeperReply.UnknownTimeline(successor, TIMELINE));
        promise(SK3, 2, history(), 100);
        establish(SK3);
        establish(SK2);
        SafekeeperCommand.Restore restore = expect(SK1, SafekeeperCommand.Restore.class);
        assertFalse(restore.had(), "it is another store");
        restore.replyTo().tell(new SafekeeperReply.Restored(successor, TIMELINE, source(SK1)));
        SafekeeperCommand.Establish establish = expect(SK1, SafekeeperCommand.Establish.class);
        assertFalse(establish.unused(), "commits may have followed");
        establish.replyTo().tell(new SafekeeperReply.Established(successor, TIMELINE, 2, establish.end()));

        SafekeeperCommand.Attach attach = expect(SK1, SafekeeperCommand.Attach.class);
        assertTrue(attach.isFor(successor));
        assertFalse(attach.isFor(SK1));
        assertEquals(List.of(SK1), attach.former());
    }

    @Test
    void givenASleepingTimeline_whenRefilled_thenWholeOnceTheThirdHasAVoteToo() {
        quorum.tell(new QuorumCommand.Refill(5, asker.getRef()));
        promise(SK1, 5, history(), 100);
        promise(SK2, 5, history(), 100);
        expect(SK3, SafekeeperCommand.Promise.class).replyTo().tell(new SafekeeperReply.UnknownTimeline(SK3, TIMELINE));
        establish(SK1);
        establish(SK2);
        establish(SK1); // once more, now that the third is known to lack it
        establish(SK2);
        SafekeeperCommand.Restore restore = expect(SK3, SafekeeperCommand.Restore.class);
        restore.replyTo().tell(new SafekeeperReply.Restored(SK3, TIMELINE, source(SK3)));
        asker.expectNoMessage(Duration.ofMillis(100));

        assertTrue(establish(SK3).unused(), "there is nothing after its end");

        assertEquals(new QuorumReply.Whole(5), asker.receiveMessage());
        quorum.tell(new QuorumCommand.Follow(5, WRITER, asker.getRef(), listener));
        asker.expectMessageClass(QuorumReply.Unavailable.class);
    }

    @Test
    void givenAWriter_whenTwoHaveItsFirstRecords_thenFollowingAndTheQuorumPositionMoves() {
        prepared(2);
        quorum.tell(new QuorumCommand.Follow(2, WRITER, asker.getRef(), listener));
        ActorRef<SafekeeperReply> replies =
                expect(SK1, SafekeeperCommand.Attach.class).replyTo();

        position(SK1, replies, 2, 150);
        asker.expectNoMessage(Duration.ofMillis(50));
        position(SK2, replies, 2, 140);
        asker.expectMessage(new QuorumReply.Following(2));

        SafekeeperCommand.QuorumPosition told = expect(SK1, SafekeeperCommand.QuorumPosition.class);
        while (told.lsn().equals(at(100))) {
            told = expect(SK1, SafekeeperCommand.QuorumPosition.class);
        }
        assertEquals(at(140), told.lsn());
        quorum.tell(new QuorumCommand.GetPositions(asker.getRef()));
        assertEquals(
                at(140), asker.expectMessageClass(QuorumReply.Positions.class).quorum());
    }

    @Test
    void givenAWriter_whenOneSafekeeperIsBehind_thenItLagsUntilItCatchesUpOrTheQuorumEnds() {
        prepared(2);
        quorum.tell(new QuorumCommand.Follow(2, WRITER, asker.getRef(), listener));
        ActorRef<SafekeeperReply> replies =
                expect(SK1, SafekeeperCommand.Attach.class).replyTo();

        position(SK1, replies, 2, 150);
        position(SK2, replies, 2, 140);
        awaitLags(Map.of(SK1, 0L, SK2, 0L, SK3, 40L));
        position(SK3, replies, 2, 140);
        awaitLags(Map.of(SK1, 0L, SK2, 0L, SK3, 0L));
        kit.stop(quorum);
        awaitLags(Map.of());
    }

    private void awaitLags(Map<SafekeeperId, Long> expected) {
        Awaitility.await().untilAsserted(() -> assertEquals(expected, lags.get()));
    }

    /** Safekeepers that answer GetPosition with what {@code flushed} has for them at that time. */
    private void answerPositions(int promised, Map<SafekeeperId, Long> flushed) {
        answerPositions(promised, 2, flushed);
    }

    private void answerPositions(int promised, int writtenBy, Map<SafekeeperId, Long> flushed) {
        for (SafekeeperId seat : SafekeeperId.ALL) {
            reachable.put(seat, kit.spawn(Behaviors.<SafekeeperCommand>receiveMessage(command -> {
                flushed.forEach((id, end) -> {
                    if (command instanceof SafekeeperCommand.GetPosition get
                            && id.seat().equals(seat)) {
                        get.replyTo().tell(report(id, TIMELINE, promised, writtenBy, at(end), true, false));
                    }
                });
                return Behaviors.same();
            })));
        }
    }

    private Optional<Lsn> confirm(int generation) {
        return confirmedWal(generation).map(QuorumEvent.Advanced::end);
    }

    private Optional<QuorumEvent.Advanced> confirmedWal(int generation) {
        TestProbe<Optional<QuorumEvent.Advanced>> probe = kit.createTestProbe();
        quorum.tell(new QuorumCommand.Confirm(generation, probe.getRef()));
        return probe.receiveMessage();
    }

    @Test
    void givenCommitsThatWereNotReported_whenConfirming_thenOnlyAQuorumThatHasTheHighestPositionCounts() {
        followed(2);
        // The third may have acknowledged a commit together with the first, and is silent now.
        Map<SafekeeperId, Long> flushed = new ConcurrentHashMap<>(Map.of(SK1, 900L, SK2, 500L));
        answerPositions(2, flushed);
        assertEquals(Optional.empty(), confirm(2));

        flushed.putAll(Map.of(SK2, 900L, SK3, 900L));

        Awaitility.await().until(() -> confirm(2).equals(Optional.of(at(900))));
        assertEquals(Optional.empty(), confirm(3));
    }

    @Test
    void givenAPreparedGenerationWithoutAWriter_thenItsBeginningIsConfirmedUntilALaterOneIsPromised() {
        QuorumReply.Prepared prepared = prepared(2);
        Map<SafekeeperId, Long> flushed = Map.of(SK1, 100L, SK2, 100L, SK3, 900L);
        answerPositions(2, 1, flushed);

        QuorumEvent.Advanced wal = Awaitility.await()
                .until(() -> confirmedWal(2), Optional::isPresent)
                .orElseThrow();
        assertEquals(prepared.end(), wal.end());
        assertEquals(prepared.history(), wal.history());

        answerPositions(3, 1, flushed);
        assertEquals(Optional.empty(), confirm(2));
    }

    @Test
    void givenOneSafekeeperFarAhead_whenAllAnswer_thenTheSecondHighestPositionIsConfirmed() {
        followed(2);

        answerPositions(2, Map.of(SK1, 9000L, SK2, 500L, SK3, 700L));

        Awaitility.await().until(() -> confirm(2).equals(Optional.of(at(700))));
    }

    @Test
    void givenAReplacedSafekeeper_whenAllAnswer_thenAQuorumMustHaveTheHighestPosition() {
        ActorRef<SafekeeperReply> replies = followed(2);
        // The lost disk may have acknowledged 900 together with the second Safekeeper.
        SafekeeperId successor = SK1.store(2, "9f31c07a");
        position(successor, replies, 2, 200);

        answerPositions(2, Map.of(successor, 200L, SK2, 900L, SK3, 300L));

        assertEquals(Optional.empty(), confirm(2));
    }

    @Test
    void givenASilentSafekeeperWithAllWal_whenConfirming_thenItIsTheLastSource() {
        followed(2);
        answerPositions(2, Map.of(SK2, 150L, SK3, 150L));

        QuorumEvent.Advanced wal = Awaitility.await()
                .until(() -> confirmedWal(2), Optional::isPresent)
                .orElseThrow();

        assertEquals(SK1, wal.sources().getLast().safekeeper());
    }

    @Test
    void givenALaterPromise_whenConfirming_thenThereIsNoPosition() {
        followed(2);

        answerPositions(3, Map.of(SK1, 150L, SK2, 150L, SK3, 150L));

        assertEquals(Optional.empty(), confirm(2));
    }

    @Test
    void givenARestoredTimeline_whenItsFirstGenerationIsPrepared_thenTwoPromisesDecide() {
        quorum.tell(new QuorumCommand.Prepare(41, asker.getRef(), listener, true));
        promise(SK1, 41, history(), 100);
        promise(SK2, 41, history(), 100);
        establish(SK1);
        establish(SK2);

        asker.expectMessageClass(QuorumReply.Prepared.class);
    }

    private ActorRef<SafekeeperReply> followed(int generation) {
        prepared(generation);
        quorum.tell(new QuorumCommand.Follow(generation, WRITER, asker.getRef(), listener));
        ActorRef<SafekeeperReply> replies =
                expect(SK1, SafekeeperCommand.Attach.class).replyTo();
        position(SK1, replies, generation, 150);
        position(SK2, replies, generation, 140);
        asker.expectMessage(new QuorumReply.Following(generation));
        return replies;
    }

    @Test
    void givenAWriterThatNobodyUses_whenAllHaveItsWal_thenTheyAreAskedSeldomUntilOneHasMore() {
        ActorRef<SafekeeperReply> replies = followed(2);
        promise(SK3, 2, history(), 100);
        establish(SK3);
        expect(SK3, SafekeeperCommand.Attach.class);
        SafekeeperId.ALL.forEach(id -> position(id, replies, 2, 150));
        // The first look after the last news.
        expect(SK3, SafekeeperCommand.GetPosition.class);
        probe(SK3).expectNoMessage(QUICK.watchInterval().multipliedBy(2));

        position(SK1, replies, 2, 160);
        expect(SK3, SafekeeperCommand.GetPosition.class);
        expect(SK3, SafekeeperCommand.GetPosition.class);
    }

    private static SafekeeperReply stranded(SafekeeperId id, int generation, long flushed) {
        return new SafekeeperReply.Stranded(id, TIMELINE, generation, at(flushed));
    }

    @Test
    void givenAFollowedWriter_whenTwoAreStranded_thenTheOwnerHearsItOnce() {
        ActorRef<SafekeeperReply> replies = followed(2);

        replies.tell(stranded(SK1, 2, 150));
        replies.tell(stranded(SK1, 2, 150));
        owner.expectNoMessage(Duration.ofMillis(50));
        replies.tell(stranded(SK2, 2, 140));
        QuorumEvent.Unfollowable event = owner.expectMessageClass(QuorumEvent.Unfollowable.class);
        assertEquals(2, event.generation());
        assertEquals(
                "the writer no longer has the WAL that its Safekeepers lack: {sk1=0/100096, sk2=0/10008C}",
                event.reason());

        replies.tell(stranded(SK2, 2, 140));
        owner.expectNoMessage(Duration.ofMillis(50));
    }

    @Test
    void givenAStrandedSafekeeper_whenItHasFilledUp_thenAnotherMayBeStrandedWithoutHarm() {
        ActorRef<SafekeeperReply> replies = followed(2);

        replies.tell(stranded(SK2, 2, 140));
        position(SK2, replies, 2, 150);
        replies.tell(stranded(SK1, 2, 150));

        owner.expectNoMessage(Duration.ofMillis(50));
    }

    @Test
    void givenAReconnectThatGaveNothing_whenTheOtherIsStranded_thenBothAre() {
        ActorRef<SafekeeperReply> replies = followed(2);

        replies.tell(stranded(SK2, 2, 140));
        position(SK2, replies, 2, 140);
        replies.tell(stranded(SK1, 1, 150));
        owner.expectNoMessage(Duration.ofMillis(50));
        replies.tell(stranded(SK1, 2, 150));

        owner.expectMessageClass(QuorumEvent.Unfollowable.class);
    }

    @Test
    void givenAFollowedWriter_whenARefusalOfItsOwnPromiseComesLate_thenItIsFollowedStill() {
        prepared(2);
        quorum.tell(new QuorumCommand.Follow(2, WRITER, asker.getRef(), listener));
        ActorRef<SafekeeperReply> replies =
                expect(SK1, SafekeeperCommand.Attach.class).replyTo();
        replies.tell(new SafekeeperReply.Refused(SK2, TIMELINE, 2, 2, false));

        position(SK1, replies, 2, 150);
        position(SK2, replies, 2, 140);
        asker.expectMessage(new QuorumReply.Following(2));
    }

    @Test
    void givenOneThatOnlySeemedLost_whenAskedAgain_thenItIsLookedAfterAsBefore() {
        prepared(2);
        quorum.tell(new QuorumCommand.Follow(2, WRITER, asker.getRef(), listener));
        ActorRef<SafekeeperReply> replies =
                expect(SK1, SafekeeperCommand.Attach.class).replyTo();
        expect(SK2, SafekeeperCommand.Attach.class);
        replies.tell(new SafekeeperReply.UnknownTimeline(SK2, TIMELINE));

        expect(SK2, SafekeeperCommand.Promise.class)
                .replyTo()
                .tell(new SafekeeperReply.Refused(SK2, TIMELINE, 2, 2, false));
        establish(SK2);
        expect(SK2, SafekeeperCommand.Attach.class);
    }

    @Test
    void givenARestoredSafekeeper_whenAnotherIsAttached_thenItMayFillFromTheRestored() {
        restored();
        quorum.tell(new QuorumCommand.Follow(2, WRITER, asker.getRef(), listener));

        assertEquals(
                List.of(source(SK2), source(SK3)),
                expect(SK1, SafekeeperCommand.Attach.class).donors());
    }

    @Test
    void givenAFollowedWriter_whenReleased_thenAllAreDetached() {
        prepared(2);
        quorum.tell(new QuorumCommand.Follow(2, WRITER, asker.getRef(), listener));
        quorum.tell(new QuorumCommand.Release(2));

        for (SafekeeperId id : SafekeeperId.ALL) {
            assertEquals(2, expect(id, SafekeeperCommand.Detach.class).generation());
        }
        asker.expectMessageClass(QuorumReply.Unavailable.class);
    }

    @Test
    void givenAFollowedWriter_whenItsWalMovesAndItIsReleased_thenTheOwnerHearsHowFarTwoHaveIt() {
        ActorRef<SafekeeperReply> replies = followed(2);
        QuorumEvent.Advanced begun = advances.receiveMessage();
        assertEquals(new QuorumEvent.Advanced(2, history(), at(100), begun.sources(), true, false), begun);
        QuorumEvent.Advanced running = advances.receiveMessage();
        assertEquals(at(140), running.end());
        assertEquals(history().append(2, at(100)), running.history());
        assertFalse(running.over());
        advances.expectNoMessage(QUICK.watchInterval().multipliedBy(2));

        quorum.tell(new QuorumCommand.Release(2));
        for (SafekeeperId id : SafekeeperId.ALL) {
            expect(id, SafekeeperCommand.Detach.class);
            expect(id, SafekeeperCommand.GetPosition.class);
        }
        replies.tell(report(SK1, TIMELINE, 2, 2, at(200), false, false));
        QuorumEvent.Advanced first = advances.receiveMessage();
        assertEquals(at(140), first.end());
        assertTrue(first.over());
        replies.tell(report(SK2, TIMELINE, 2, 2, at(200), false, false));
        assertEquals(at(200), advances.receiveMessage().end());
        // What the writer left may be served now.
        SafekeeperCommand.QuorumPosition served = expect(SK1, SafekeeperCommand.QuorumPosition.class);
        while (!served.lsn().equals(at(200))) {
            served = expect(SK1, SafekeeperCommand.QuorumPosition.class);
        }
    }

    @Test
    void givenASafekeeperWithLittleRoom_thenTheOwnerDoesNotCountOnItsDisk() {
        ActorRef<SafekeeperReply> replies = followed(2);
        advances.receiveMessage();
        assertFalse(advances.receiveMessage().diskLow());

        replies.tell(new SafekeeperReply.Position(
                SK1, TIMELINE, 2, 2, at(200), true, false, source(SK1), false, false, null));
        position(SK2, replies, 2, 200);

        assertTrue(advances.receiveMessage().diskLow());
    }

    @Test
    void givenTwoFullSafekeepers_whenFollowing_thenTheOwnerHearsThatCommitsWaitUntilOneTakesWalAgain() {
        ActorRef<SafekeeperReply> replies = followed(2);
        advances.receiveMessage();
        assertEquals(at(140), advances.receiveMessage().end());
        position(SK3, replies, 2, 140);
        full(SK1, replies, 200);
        owner.expectNoMessage(QUICK.watchInterval());
        full(SK2, replies, 200);
        QuorumEvent.Waiting waiting = owner.expectMessageClass(QuorumEvent.Waiting.class);
        assertEquals(2, waiting.generation());
        assertTrue(waiting.reason().orElseThrow().contains("sk1, sk2"), waiting.toString());
        // Whoever makes snapshots is told again and again: what it said of the last one may have been lost.
        assertEquals(at(200), advances.receiveMessage().end());
        assertEquals(at(200), advances.receiveMessage().end());

        position(SK1, replies, 2, 200);
        assertEquals(
                Optional.empty(),
                owner.expectMessageClass(QuorumEvent.Waiting.class).reason());
        owner.expectNoMessage(QUICK.watchInterval());
    }

    @Test
    void givenASafekeeperThatRestartedAtAnotherAddress_whenAPeerNeedsWal_thenItGetsTheNewAddress() {
        ActorRef<SafekeeperReply> replies = followed(2);
        WalSource moved = new WalSource(SK1, "elsewhere", 2, null);
        replies.tell(new SafekeeperReply.Position(SK1, TIMELINE, 2, 2, at(150), true, false, moved, true, false, null));

        promise(SK3, 2, history(), 0);
        List<WalSource> donors = establish(SK3).donors();
        assertTrue(donors.contains(moved), donors::toString);
        assertEquals(
                List.of(moved, source(SK2)),
                expect(SK3, SafekeeperCommand.Attach.class).donors());
    }

    private static void full(SafekeeperId id, ActorRef<SafekeeperReply> to, long flushed) {
        to.tell(report(id, TIMELINE, 2, 2, at(flushed), true, true));
    }

    @Test
    void givenANewTimeline_whenTwoHaveIt_thenCreatedAndDeletedOnlyWhenAllThreeSaySo() {
        quorum.tell(new QuorumCommand.Create(asker.getRef()));
        for (SafekeeperId id : List.of(SK1, SK2)) {
            expect(id, SafekeeperCommand.Create.class).replyTo().tell(new SafekeeperReply.Created(id, TIMELINE));
        }
        asker.expectMessageClass(QuorumReply.Created.class);

        givingUpAfter(Duration.ofMillis(800)).tell(new QuorumCommand.Delete(asker.getRef()));
        for (SafekeeperId id : List.of(SK1, SK2)) {
            expect(id, SafekeeperCommand.Delete.class).replyTo().tell(new SafekeeperReply.Deleted(id, TIMELINE));
        }
        asker.expectMessageClass(QuorumReply.Unavailable.class);
    }

    @Test
    void givenPromisesThatExceedAMessage_thenOneIsOutvoted_andTwoFailTheRequestAtOnce() {
        quorum.tell(prepare(2, asker.getRef(), listener));
        ActorRef<SafekeeperReply> replies =
                expect(SK3, SafekeeperCommand.Promise.class).replyTo();
        replies.tell(new SafekeeperReply.Failed(SK3, TIMELINE, "too large", true));
        promise(SK1, 2, history(), 100);
        promise(SK2, 2, history(), 100);
        establish(SK1);
        establish(SK2);
        asker.expectMessageClass(QuorumReply.Prepared.class);

        quorum.tell(prepare(3, asker.getRef(), listener));
        replies.tell(new SafekeeperReply.Failed(SK1, TIMELINE, "too large", true));
        replies.tell(new SafekeeperReply.Failed(SK2, TIMELINE, "too large", true));

        asker.expectMessage(new QuorumReply.Unavailable("too large", true));
    }

    @Test
    void givenASafekeeperThatStaysBehind_thenTheOwnerHearsOfIt_untilItMovesAgain() {
        ActorRef<SafekeeperReply> replies = followed(2);
        absences.expectMessage(new QuorumEvent.Missing(2, List.of(SK3)));

        position(SK3, replies, 2, 120);
        absences.expectMessage(new QuorumEvent.Missing(2, List.of()));
    }

    private void answerWith(SafekeeperId seat, boolean full, boolean stalled) {
        reachable.put(seat, kit.spawn(Behaviors.<SafekeeperCommand>receiveMessage(command -> {
            if (command instanceof SafekeeperCommand.GetPosition get) {
                get.replyTo()
                        .tell(new SafekeeperReply.Position(
                                seat, TIMELINE, 2, 2, at(150), true, full, source(seat), true, stalled, at(190)));
            }
            return Behaviors.same();
        })));
    }

    private QuorumEvent.Surveyed awaitSurvey(Map<SafekeeperId, String> unable) {
        return Awaitility.await()
                .until(
                        () -> {
                            quorum.tell(new QuorumCommand.Survey(2));
                            QuorumEvent event = owner.receiveMessage();
                            while (event instanceof QuorumEvent.Waiting) {
                                event = owner.receiveMessage();
                            }
                            return (QuorumEvent.Surveyed) event;
                        },
                        survey -> survey.unable().equals(unable));
    }

    @Test
    void givenASurvey_thenItNamesEachSafekeeperThatWouldNotStoreWalNow() {
        followed(2);
        answerWith(SK1, false, false);
        answerWith(SK2, false, true);
        awaitSurvey(Map.of(SK2, "waits for its disk or a peer", SK3, "does not answer"));

        answerWith(SK2, true, false);
        answerWith(SK3, false, false);
        awaitSurvey(Map.of(SK2, "is full", SK3, "lacks earlier WAL"));
    }

    @Test
    void givenALargeRecordThatIsStillArriving_thenASurveyShowsHowFarItHasCome() {
        followed(2);
        answerWith(SK1, false, false);
        answerWith(SK2, false, false);

        assertEquals(
                Map.of(SK1, at(190), SK2, at(190)),
                awaitSurvey(Map.of(SK3, "does not answer")).received());
    }

    private static QuorumCommand.Prepare prepare(
            int generation, ActorRef<QuorumReply> replyTo, ActorRef<QuorumEvent> owner) {
        return new QuorumCommand.Prepare(generation, replyTo, owner, generation == TimelineBase.CREATION + 1);
    }
}
