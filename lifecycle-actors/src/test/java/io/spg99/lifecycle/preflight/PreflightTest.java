package io.spg99.lifecycle.preflight;

import static io.spg99.lifecycle.preflight.HistoryAction.BRANCH;
import static io.spg99.lifecycle.preflight.HistoryAction.BUILD_CHANGE;
import static io.spg99.lifecycle.preflight.HistoryAction.DIFF;
import static io.spg99.lifecycle.preflight.HistoryAction.MOVE;
import static io.spg99.lifecycle.preflight.HistoryAction.RECOVERY;
import static io.spg99.lifecycle.preflight.HistoryAction.RESET;
import static io.spg99.lifecycle.preflight.HistoryAction.RESTORE;
import static io.spg99.lifecycle.preflight.HistoryAction.TABLE_RESTORE;
import static io.spg99.lifecycle.preflight.HistoryAction.UPGRADE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.preflight.PreflightFact.Plain;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each test asks for every action, so a new action has to be decided for each fact. */
class PreflightTest {

    private static final Set<HistoryAction> ALL_BUT_RECOVERY = EnumSet.complementOf(EnumSet.of(RECOVERY));
    private static final PreflightFact KEYS_BRANCH = new PreflightFact.KeysBranch("pr-1");

    private static Set<HistoryAction> where(Predicate<PreflightVerdict> holds, PreflightFact... facts) {
        return Stream.of(HistoryAction.values())
                .filter(action -> holds.test(Preflight.check(action, List.of(facts))))
                .collect(Collectors.toSet());
    }

    private static Set<HistoryAction> forbidden(PreflightFact... facts) {
        return where(verdict -> verdict.obstacle().isPresent(), facts);
    }

    private static Set<HistoryAction> losing(PreflightFact fact) {
        return where(verdict -> !verdict.losses().isEmpty(), fact);
    }

    @Test
    void masksForbidWhatWouldShowUnmaskedRows() {
        assertEquals(Set.of(RESTORE, TABLE_RESTORE), forbidden(Plain.BEFORE_MASK));
        assertEquals(Set.of(RESTORE), forbidden(Plain.PREPARATION_ASKED));
        assertEquals(Set.of(RESTORE, RESET), forbidden(Plain.PREPARATION_ASKED, Plain.UNMASKED_HISTORY));
        assertEquals(Set.of(BRANCH, RESET), forbidden(new PreflightFact.RequiredScript("main"), Plain.EARLIER_MOMENT));
        assertEquals(Set.of(BRANCH, RESET), forbidden(KEYS_BRANCH, Plain.KEEPS_PASSWORDS));
        assertEquals(Set.of(RESET), forbidden(KEYS_BRANCH, Plain.FOREIGN_SOURCE));
        assertEquals(
                Set.of(), forbidden(KEYS_BRANCH, new PreflightFact.RequiredScript("main"), Plain.UNMASKED_HISTORY));
    }

    @Test
    void protectionForbidsOnlyWhatBringsTheRowsOfAnotherDatabase() {
        assertEquals(Set.of(RESET), forbidden(new PreflightFact.Protected("acme", "shop")));
    }

    @Test
    void rightsComeBeforeAllOtherObstacles() {
        assertEquals(Set.of(RESET), forbidden(Plain.KEY_CANNOT_CREATE));
        assertEquals(Set.of(BUILD_CHANGE, UPGRADE), forbidden(Plain.KEY_CANNOT_DELETE));
        assertEquals(Set.of(DIFF), forbidden(new PreflightFact.BranchKey("main"), Plain.EARLIER_MOMENT));
        assertEquals(
                Optional.of(Obstacle.Kind.SCOPE),
                Preflight.check(
                                RESET,
                                List.of(
                                        Plain.DELETING,
                                        KEYS_BRANCH,
                                        Plain.FOREIGN_SOURCE,
                                        new PreflightFact.BranchKey("main")))
                        .obstacle()
                        .map(Obstacle::kind));
    }

    @Test
    void thePlatformAndItsLimitsForbidWhatNeedsThem() {
        assertEquals(ALL_BUT_RECOVERY, forbidden(new PreflightFact.BucketAway("no answer")));
        assertEquals(ALL_BUT_RECOVERY, forbidden(new PreflightFact.UnfinishedImport("shop")));
        assertEquals(
                EnumSet.allOf(HistoryAction.class),
                forbidden(new PreflightFact.MissingBuild("17-x", "Pageserver", Set.of("bundled"))));
        assertEquals(Set.of(BUILD_CHANGE, UPGRADE), forbidden(new PreflightFact.MissingExtension("vector", "bundled")));
        assertEquals(Set.of(BUILD_CHANGE, UPGRADE), forbidden(new PreflightFact.PreparedTransaction("open")));
        assertEquals(Set.of(TABLE_RESTORE, DIFF), forbidden(new PreflightFact.FullPlan("the plan allows 2")));
        assertEquals(
                Set.of(RESTORE, RESET, BUILD_CHANGE, UPGRADE, MOVE, RECOVERY),
                forbidden(new PreflightFact.FullHistory(1000)));
    }

    @Test
    void eachActionThatReplacesATimelineKeepsOrRefusesOrNamesWhatItLoses() {
        assertEquals(Set.of(MOVE), forbidden(new PreflightFact.Slot("feed")));
        assertEquals(
                Set.of(RESTORE, RESET, BUILD_CHANGE, UPGRADE, RECOVERY, HistoryAction.LOGICAL_REPLICATION_OFF),
                losing(new PreflightFact.Slot("feed")));
        assertEquals(Set.of(BUILD_CHANGE, UPGRADE), forbidden(new PreflightFact.Subscription("orders")));
        assertEquals(Set.of(RESTORE, RESET, RECOVERY), losing(new PreflightFact.Subscription("orders")));
        assertEquals(Set.of(RESTORE, RESET), losing(new PreflightFact.MissingLogin("reader")));
    }

    @Test
    void aLongListOfLossesIsCutAndCounted() {
        List<Loss> losses = Preflight.check(
                        RESTORE,
                        IntStream.range(0, 5000)
                                .mapToObj(n -> new PreflightFact.MissingLogin("role" + n))
                                .toList())
                .losses();

        assertEquals(20, losses.size());
        assertTrue(losses.getLast().message().endsWith("The same holds for 4980 more."), losses::toString);
    }

    @Test
    void anUpgradeHasObstaclesAndLossesOfItsOwn_andEachIsListedOnce() {
        assertEquals(Set.of(UPGRADE), forbidden(Plain.FULL_POINTS));
        assertEquals(Set.of(UPGRADE), forbidden(new PreflightFact.CannotUpgrade("a column has the type regproc")));
        assertEquals(Set.of(UPGRADE), losing(new PreflightFact.UnloggedTable("cache")));
        List<PreflightFact> facts = List.of(
                new PreflightFact.PreparedTransaction("a"),
                new PreflightFact.PreparedTransaction("b"),
                new PreflightFact.Subscription("orders"));
        assertEquals(2, Preflight.obstacles(UPGRADE, facts).size());
    }
}
