package io.spg99.lifecycle.database.progress;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.generation.GenerationEvent.Probed;
import io.spg99.compute.generation.GenerationEvent.Probed.Stage;
import io.spg99.lifecycle.database.progress.WriterStall.Verdict;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumEvent.Surveyed;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** When a writer whose probe does not pass is replaced, and when only the cause is shown. */
class WriterStallTest {

    private static final SafekeeperId SK2 = SafekeeperId.ALL.get(1);
    private static final SafekeeperId SK3 = SafekeeperId.ALL.get(2);
    private static final int NEVER = -1;
    private static final Surveyed STILL = at(100, 100, 100);
    private static final Surveyed TWO_DOWN = at(100, 0, 0);

    private WriterStall stall = new WriterStall(1);
    private Verdict last = new Verdict.Wait(Optional.empty());

    /** A Safekeeper with position 0 does not answer. */
    private static Surveyed at(long... positions) {
        Map<SafekeeperId, Lsn> flushed = new HashMap<>();
        Map<SafekeeperId, String> unable = new HashMap<>();
        for (int seat = 0; seat < positions.length; seat++) {
            if (positions[seat] == 0) {
                unable.put(SafekeeperId.ALL.get(seat), "does not answer");
            } else {
                flushed.put(SafekeeperId.ALL.get(seat), new Lsn(positions[seat]));
            }
        }
        return new Surveyed(2, flushed, unable);
    }

    private static Probed waitsAt(Stage stage) {
        return new Probed(2, stage, false, false);
    }

    /** Returns the number of the check that replaces the writer. */
    private int replacedAt(Probed report, IntFunction<Surveyed> surveys) {
        return replacedAt(Optional.of(report), surveys, 1000);
    }

    private int replacedAt(Optional<Probed> report, IntFunction<Surveyed> surveys, int checks) {
        for (int check = 1; check <= checks; check++) {
            report.ifPresent(stall::onReport);
            last = stall.check(surveys.apply(check));
            if (last instanceof Verdict.Replace) {
                return check;
            }
        }
        return NEVER;
    }

    @Test
    void givenHealthySafekeepers_thenAWriterThatHangsAnywhereIsReplacedAtTheSixthCheck_withTheCause() {
        Map.of(
                        Stage.LOGIN, "PostgreSQL does not answer a login",
                        Stage.DISK, "PostgreSQL's write to its disk does not end",
                        Stage.FLUSH, "PostgreSQL's write of WAL does not end",
                        Stage.SAFEKEEPERS, "PostgreSQL's WAL does not reach two Safekeepers")
                .forEach((stage, cause) -> {
                    stall = new WriterStall(1);
                    assertEquals(6, replacedAt(waitsAt(stage), check -> STILL));
                    assertEquals(new Verdict.Replace("the writer cannot commit: " + cause), last);
                });
    }

    @Test
    void givenOneSafekeeperDown_thenTheOtherTwoAreEnough() {
        assertEquals(6, replacedAt(waitsAt(Stage.SAFEKEEPERS), check -> at(100, 0, 100)));
    }

    @Test
    void givenOnlyOneSafekeeperGetsWal_thenThatIsNoProgress() {
        assertEquals(6, replacedAt(waitsAt(Stage.SAFEKEEPERS), check -> at(100 + check, 100, 100)));
    }

    @Test
    void givenABulkLoadBeforeTheProbesRecord_thenTheWriterStays_andNoCauseIsShown() {
        assertEquals(NEVER, replacedAt(waitsAt(Stage.FLUSH), check -> at(100 + check / 4, 100 + check / 4, 100)));
        assertEquals(new Verdict.Wait(Optional.empty()), last);
    }

    @Test
    void givenTheSecondSafekeeperCatchesUp_thenTheWriterStays() {
        assertEquals(NEVER, replacedAt(waitsAt(Stage.SAFEKEEPERS), check -> at(5000, check, 0)));
    }

    @Test
    void givenOnlyTheThirdSafekeeperCatchesUp_thenThatIsNoProgress() {
        assertEquals(6, replacedAt(waitsAt(Stage.FLUSH), check -> at(5000, 5000, check)));
    }

    @Test
    void givenALastPieceOfWalThatIsStoredLate_thenTheReasonIsStillThatTheWriterCannotCommit() {
        replacedAt(
                new Probed(2, Stage.LOGIN, true, false),
                check -> check < 18 ? STILL : at(check + 100, check + 100, 100));

        assertEquals(new Verdict.Replace("the writer cannot commit: PostgreSQL does not answer a login"), last);
    }

    @Test
    void givenLongProgressBeforeAWriteOfWalHangs_thenTheReasonIsThatTheWriterCannotCommit() {
        replacedAt(waitsAt(Stage.FLUSH), check -> at(Math.min(check, 20), Math.min(check, 20), 1));

        assertEquals(new Verdict.Replace("the writer cannot commit: PostgreSQL's write of WAL does not end"), last);
    }

    @Test
    void givenASafekeeperThatAnswersOnlySometimes_thenThatIsNoProgress() {
        assertEquals(6, replacedAt(waitsAt(Stage.FLUSH), check -> at(100, check % 2 == 0 ? 100 : 0, 50)));
    }

    @Test
    void givenTwoSafekeepersThatCannotStore_thenNoWriterIsReplaced_andTheCauseNamesThem() {
        Surveyed survey =
                new Surveyed(2, STILL.received(), Map.of(SK3, "is full", SK2, "waits for its disk or a peer"));
        assertEquals(NEVER, replacedAt(Optional.of(waitsAt(Stage.LOGIN)), check -> survey, 7));
        assertEquals(new Verdict.Wait(Optional.empty()), last);

        assertEquals(NEVER, replacedAt(waitsAt(Stage.LOGIN), check -> survey));
        assertEquals(
                Optional.of("commits wait, because fewer than two Safekeepers can store WAL:"
                        + " sk2 waits for its disk or a peer, sk3 is full"),
                ((Verdict.Wait) last).cause());
    }

    @Test
    void givenAnOutageOfTheSafekeepers_whenTheyReturn_thenTheyGetTimeToConnectAgain() {
        assertEquals(NEVER, replacedAt(waitsAt(Stage.SAFEKEEPERS), check -> TWO_DOWN));
        assertEquals(18, replacedAt(waitsAt(Stage.SAFEKEEPERS), check -> STILL));
    }

    @Test
    void givenAServerThatWantsCpu_thenItGetsThreeTimesAsLong() {
        assertEquals(18, replacedAt(new Probed(2, Stage.LOGIN, true, false), check -> STILL));
    }

    @Test
    void givenALoginThatWaitsForBlocks_thenItOutlastsTheLimitOfThatRead() {
        assertEquals(NEVER, replacedAt(Optional.of(new Probed(2, Stage.LOGIN, false, true)), check -> STILL, 45));
        assertEquals(
                Optional.of("commits wait, because PostgreSQL waits for blocks from the Pageserver or object storage"),
                ((Verdict.Wait) last).cause());
    }

    @Test
    void givenOthersWaitForBlocks_thenThatExcusesNoWriteOfWal() {
        assertEquals(6, replacedAt(new Probed(2, Stage.FLUSH, false, true), check -> STILL));
    }

    @Test
    void givenCommitsButNoLogins_thenTheWriterIsReplacedLater() {
        assertEquals(NEVER, replacedAt(Optional.of(waitsAt(Stage.LOGIN)), check -> at(check, check, check), 8));
        assertEquals(
                Optional.of("new connections wait, because PostgreSQL does not answer a login"),
                ((Verdict.Wait) last).cause());

        assertEquals(8, replacedAt(waitsAt(Stage.LOGIN), check -> at(8 + check, 8 + check, 8 + check)));
        assertEquals(
                new Verdict.Replace("the writer accepts no connections: PostgreSQL does not answer a login"), last);
    }

    @Test
    void givenSlowSafekeepersStoreTheLastWalOfAFrozenWriter_thenTheReasonIsThatItCannotCommit() {
        assertEquals(NEVER, replacedAt(Optional.of(waitsAt(Stage.LOGIN)), check -> at(check, check, check), 10));

        assertEquals(2, replacedAt(waitsAt(Stage.LOGIN), check -> at(10, 10, 10)));
        assertEquals(new Verdict.Replace("the writer cannot commit: PostgreSQL does not answer a login"), last);
    }

    @Test
    void givenASilentAgent_thenTheActorHasALimitOfItsOwn() {
        assertEquals(54, replacedAt(Optional.empty(), check -> STILL, 1000));
        assertEquals(
                new Verdict.Replace("the writer cannot commit: the agent on the writer's node does not answer"), last);
    }

    @Test
    void givenTheNextStage_thenTheCountBeginsAgain_butNotForAStageThatWasReachedBefore() {
        assertEquals(NEVER, replacedAt(Optional.of(waitsAt(Stage.LOGIN)), check -> STILL, 5));
        assertEquals(NEVER, replacedAt(Optional.of(waitsAt(Stage.FLUSH)), check -> STILL, 4));
        assertEquals(NEVER, replacedAt(Optional.of(waitsAt(Stage.LOGIN)), check -> STILL, 1));
        assertEquals(1, replacedAt(waitsAt(Stage.FLUSH), check -> STILL));
    }

    @Test
    void givenMorePatience_thenTheCountIsAMultiple() {
        stall = new WriterStall(4);
        assertEquals(24, replacedAt(waitsAt(Stage.FLUSH), check -> STILL));
    }
}
