package io.spg99.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.server.member.TurnRules.Peer;
import io.spg99.server.member.TurnRules.Stage;
import io.spg99.server.member.TurnRules.Status;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TurnRulesTest {

    private static final long TOLD_AT = 1000;
    private static final Duration RECENT = TurnRules.RETURN_LIMIT.dividedBy(2);
    private static final Duration LONG_AGO = TurnRules.RETURN_LIMIT;

    private static Peer member(String name, Stage stage, long toldAt, String... lagging) {
        return new Peer(name, "up", RECENT, false, true, Optional.of(new Status(stage, toldAt, Set.of(lagging))));
    }

    /** A node that is no member, or is a part of {@code dev}. */
    private static Peer unasked(String state, Duration age) {
        return new Peer("db1", state, age, false, false, Optional.empty());
    }

    private static TurnRules rules(Peer... others) {
        return new TurnRules("db2", TOLD_AT, Set.of(), Set.of(), List.of(others));
    }

    private static String obstacle(Peer... others) {
        return rules(others).obstacle().orElse("none");
    }

    @Test
    void givenAHolder_thenTheTurnPassesOnlyWhenItsSuccessorIsReady() {
        assertEquals("node db1 is stopping", obstacle(member("db1", Stage.STOPPING, TOLD_AT + 1)));
        assertEquals("node db1 is stopping", obstacle(unasked("leaving", LONG_AGO)));
        assertEquals("node db1 is not ready yet", obstacle(unasked("stopped", RECENT)));
        assertEquals("node db1 is not ready yet", obstacle(unasked("down", RECENT)));
        assertEquals("node db1 is not ready yet", obstacle(member("db1", Stage.STARTING, 0)));
        assertEquals("none", obstacle(member("db1", Stage.READY, 0)));
    }

    @Test
    void givenAHolderThatNeverBecomesReadyOrWasDrained_thenItLosesTheTurn() {
        Optional<Status> starting = Optional.of(new Status(Stage.STARTING, 0, Set.of()));

        assertEquals("none", obstacle(unasked("stopped", LONG_AGO)));
        assertEquals("none", obstacle(new Peer("db1", "up", LONG_AGO, false, true, starting)));
        assertEquals("none", obstacle(new Peer("db1", "stopped", RECENT, true, false, Optional.empty())));
    }

    @Test
    void givenAMemberThatDoesNotAnswer_thenItMayHaveTheTurn() {
        assertEquals(
                "node db1 does not answer", obstacle(new Peer("db1", "up", LONG_AGO, false, true, Optional.empty())));
    }

    @Test
    void givenAMemberThatIsNotAsked_thenItCountsAsReadyWhenItIsUp() {
        assertEquals("node db1 is not ready yet", obstacle(unasked("joining", RECENT)));
        assertEquals("none", obstacle(unasked("up", RECENT)));
    }

    @Test
    void givenSeveralWaitingNodes_thenTheEarliestGoesFirstUnlessItWaitsForASafekeeper() {
        assertEquals("node db3 was told to stop earlier", obstacle(member("db3", Stage.WAITING, TOLD_AT - 1)));
        assertEquals("node db1 was told to stop earlier", obstacle(member("db1", Stage.WAITING, TOLD_AT)));
        assertEquals("none", obstacle(member("db3", Stage.WAITING, TOLD_AT)));
        assertEquals("none", obstacle(member("db1", Stage.WAITING, TOLD_AT + 1)));
        assertEquals("none", obstacle(member("db1", Stage.YIELDING, TOLD_AT - 1)));
    }

    @Test
    void givenASafekeeper_thenItWaitsForTheOthersOfItsOwnGroupHoweverLongTheyAreAway() {
        Set<String> group = Set.of("sk1", "sk3");
        Optional<String> waits = Optional.of("Safekeeper sk1 is away or has not caught up");

        assertEquals(
                waits,
                new TurnRules("db2", TOLD_AT, group, Set.of("sk1"), List.of(unasked("stopped", LONG_AGO))).obstacle());
        assertEquals(
                waits,
                new TurnRules("db2", TOLD_AT, group, Set.of(), List.of(member("db4", Stage.READY, 0, "sk1")))
                        .obstacle());
        assertEquals(
                Optional.empty(),
                new TurnRules("db2", TOLD_AT, group, Set.of("sk2"), List.of(member("db4", Stage.READY, 0, "g2-sk1")))
                        .obstacle());
    }

    @Test
    void onlyMembersCountForWhetherAllAreToldToStop() {
        Peer gone = unasked("stopped", RECENT);

        assertTrue(rules(gone).isAlone());
        assertTrue(rules(gone, member("db3", Stage.YIELDING, 1)).areAllToldToStop());
        assertFalse(rules(member("db1", Stage.READY, 0), member("db3", Stage.WAITING, 1))
                .areAllToldToStop());
        assertFalse(rules(unasked("up", LONG_AGO)).areAllToldToStop());
    }
}
