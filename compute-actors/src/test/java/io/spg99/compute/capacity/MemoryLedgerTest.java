package io.spg99.compute.capacity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A node of 1000 MiB admits wakes up to 900 MiB. An L1 is charged 128 MiB at first, and 50 MiB once it is measured. */
class MemoryLedgerTest {

    private static final long MIB = 1 << 20;
    private static final MemoryNeed L1 = new MemoryNeed(512 * MIB, 32 * MIB);
    private static final MemoryNeed L3 = new MemoryNeed(2048 * MIB, 256 * MIB);
    private static final Duration IDLE = Duration.ofSeconds(10);

    private Instant now = Instant.parse("2026-12-30T10:00:00Z");
    private final MemoryLedger ledger = new MemoryLedger(() -> now);
    private final List<String> asked = new ArrayList<>();

    MemoryLedgerTest() {
        ledger.use(new CapacitySettings(1000 * MIB, false, IDLE));
    }

    private MemoryCharge wake(MemoryNeed need) {
        now = now.plusMillis(1);
        return ledger.request(Optional.empty(), need, Urgency.WAKE, now);
    }

    private static boolean runs(MemoryCharge charge) {
        return charge.admission().isDone();
    }

    private MemoryCharge writer(String name, long mebibytes) {
        MemoryCharge charge = wake(L1);
        charge.belongsTo(name);
        assertTrue(runs(charge), name);
        charge.serves(new MemoryRelief() {
            @Override
            public void sleep() {
                asked.add("sleep " + name);
            }

            @Override
            public boolean canMove() {
                return true;
            }

            @Override
            public void move(long bytes, Optional<String> target) {
                asked.add("move " + name + " " + bytes / MIB
                        + target.map(node -> " to " + node).orElse(""));
            }

            @Override
            public Optional<MovableWriter> describe(long bytes) {
                return Optional.of(new MovableWriter(name, Optional.empty(), 1, bytes));
            }
        });
        use(charge, mebibytes);
        return charge;
    }

    private List<String> movable() {
        return ledger.movable().stream().map(MovableWriter::databaseId).toList();
    }

    @Test
    void aWriterMovesForCpuTimeNeitherSoonAfterAHandoff_norSoonAfterAFailedMove() {
        MemoryCharge busy = writer("busy", 200);
        writer("new", 100).tookOver(now);
        assertEquals(List.of("busy"), movable());
        assertTrue(ledger.askToMove("busy", "db2"));
        assertEquals(List.of("move busy 200 to db2"), asked);

        busy.stays(now);
        assertFalse(ledger.askToMove("busy", "db2"));
        ledger.letStay("busy");
        pass(Duration.ofMinutes(9));
        assertEquals(List.of("new"), movable());
        pass(Duration.ofMinutes(1));
        assertEquals(List.of("busy", "new"), movable());

        ledger.letStay("busy");
        pass(Duration.ofMinutes(19));
        assertEquals(List.of("new"), movable());
    }

    @Test
    void whileAWriterMovesForMemory_noneMovesForCpuTime() {
        MemoryCharge large = writer("large", 200);
        writer("small", 100);

        use(large, 850);

        assertEquals(List.of(), movable());
    }

    private static void use(MemoryCharge charge, long mebibytes) {
        for (int sample = 0; sample < 3; sample++) {
            charge.measured(mebibytes * MIB - charge.need.shared());
        }
    }

    private void pass(Duration time) {
        now = now.plus(time);
        ledger.review();
    }

    @Test
    void wakesAreChargedAQuarterOfTheirProfileUntilTheyAreMeasured() {
        List<MemoryCharge> wakes = Stream.generate(() -> wake(L1)).limit(9).toList();
        assertEquals(7, wakes.stream().filter(MemoryLedgerTest::runs).count());
        assertEquals(new Room(1000 * MIB, 7 * 128 * MIB, 0, 2), ledger.room());

        use(wakes.get(0), 50);
        use(wakes.get(1), 50);

        assertTrue(runs(wakes.get(7)));
        assertFalse(runs(wakes.get(8)));
    }

    @Test
    void simultaneousWakesNeverExceedTheLimit() {
        long admitted = IntStream.range(0, 200)
                .parallel()
                .mapToObj(number -> ledger.request(Optional.empty(), L1, Urgency.WAKE, now))
                .filter(MemoryLedgerTest::runs)
                .count();

        assertEquals(7, admitted);
    }

    @Test
    void lostWritersComeFirstThenWakesByAgeThenGrowth() {
        MemoryCharge full = writer("full", 1000);
        List<String> order = new ArrayList<>();
        BiConsumer<String, MemoryCharge> note =
                (name, charge) -> charge.admission().thenRun(() -> order.add(name));
        note.accept("growth", ledger.request(Optional.empty(), L1, Urgency.GROWTH, now.minusSeconds(9)));
        note.accept("late", ledger.request(Optional.empty(), L1, Urgency.WAKE, now));
        note.accept("early", ledger.request(Optional.empty(), L1, Urgency.WAKE, now.minusSeconds(5)));
        note.accept("lost", ledger.request(Optional.empty(), L1, Urgency.LOST_WRITER, now));

        full.release();

        assertEquals(List.of("lost", "early", "late", "growth"), order);
    }

    @Test
    void onlyLostWritersGetTheLastTenthAndTheSystemDatabaseIsAlwaysAdmitted() {
        writer("busy", 850);

        assertFalse(runs(wake(L1)));
        assertTrue(runs(ledger.request(Optional.empty(), L1, Urgency.LOST_WRITER, now)));
        assertFalse(runs(ledger.request(Optional.empty(), L1, Urgency.LOST_WRITER, now)));
        assertTrue(runs(ledger.request(Optional.empty(), L3, Urgency.ALWAYS, now)));
    }

    @Test
    void aFullNodeStopsOnlyAsManyAsItMustAndTheLongestIdleFirst() {
        MemoryCharge recent = writer("recent", 100);
        MemoryCharge oldest = writer("oldest", 100);
        MemoryCharge older = writer("older", 100);
        writer("never", 590).lastUsed(Optional.empty());
        oldest.lastUsed(Optional.of(now.minusSeconds(60)));
        older.lastUsed(Optional.of(now.minusSeconds(30)));
        recent.lastUsed(Optional.of(now.minusSeconds(20)));
        assertEquals(310 * MIB, ledger.room().left());
        assertEquals(List.of(), asked);

        MemoryCharge wake = wake(L1);
        oldest.ends();
        older.ends();
        pass(Duration.ofSeconds(5));
        oldest.release();
        assertFalse(runs(wake));
        older.release();

        assertTrue(runs(wake));
        assertEquals(List.of("sleep oldest", "sleep older"), asked);
    }

    @Test
    void aDatabaseIsStoppedOnlyAfterItsIdleTimeAndOneThatStaysIsPassedOver() {
        writer("first", 400).lastUsed(Optional.of(now));
        writer("second", 400).lastUsed(Optional.of(now));
        wake(L1);
        assertEquals(List.of(), asked);

        pass(IDLE);
        assertEquals(List.of("sleep first"), asked);
        pass(Duration.ofSeconds(3));
        assertEquals(List.of("sleep first", "sleep second"), asked);
    }

    @Test
    void noDatabaseIsStoppedForTheSurplusOfStartingServers() {
        writer("idle", 50).lastUsed(Optional.of(now.minus(IDLE)));

        for (int count = 0; count < 10; count++) {
            wake(L1);
        }

        assertEquals(4, ledger.room().waiting());
        assertEquals(List.of(), asked);
    }

    @Test
    void aLargeWakeKeepsItsPlaceOnlyIfItCanGetRoom() {
        writer("busy", 300);
        MemoryCharge other = writer("other", 300);
        MemoryCharge large = wake(L3);
        MemoryCharge small = wake(L1);
        assertTrue(runs(small));
        small.release();

        other.lastUsed(Optional.of(now.minus(IDLE)));
        assertFalse(runs(wake(L1)));
        other.release();
        assertTrue(runs(large));
    }

    @Test
    void anOutgrownNodeMovesOneWriterAtATimeAndTriesAnotherIfItStays() {
        writer("smaller", 300);
        MemoryCharge larger = writer("larger", 400);

        use(larger, 650);
        pass(Duration.ofSeconds(1));
        pass(Duration.ofSeconds(30));
        use(larger, 100);
        pass(Duration.ofSeconds(1));

        assertEquals(List.of("move smaller 300", "move smaller 300", "move larger 650"), asked);
    }

    private MemoryCharge standby(String name, long mebibytes) {
        now = now.plusMillis(1);
        MemoryCharge charge = ledger.requestStandby(Optional.empty(), name, L1, now);
        charge.givesWay(Optional.of(() -> asked.add("end " + name)));
        use(charge, mebibytes);
        return charge;
    }

    @Test
    void aStandbyCountsButGivesWayToAWakeAndNeverToAnotherStandby() {
        writer("busy", 500);
        standby("older", 150);
        MemoryCharge newer = standby("newer", 200);
        MemoryCharge waiting = standby("waiting", 100);
        assertFalse(runs(waiting));
        assertEquals(new Room(1000 * MIB, 850 * MIB, 350 * MIB, 0), ledger.room());
        assertEquals(List.of(), asked);

        MemoryCharge wake = wake(L1);
        assertEquals(List.of("end newer"), asked);
        newer.release();

        assertTrue(runs(wake));
    }

    @Test
    void aStandbyGetsTheMemoryOfOtherIdleDatabases_butNeverStopsItsOwn() {
        MemoryCharge other = writer("other", 400);
        MemoryCharge own = writer("own", 450);
        own.lastUsed(Optional.of(now.minus(IDLE).minus(IDLE)));

        standby("own", 100);
        assertEquals(List.of(), asked);
        other.lastUsed(Optional.of(now.minus(IDLE)));

        assertEquals(List.of("sleep other"), asked);
    }

    @Test
    void anIdleDatabaseIsStoppedBeforeAStandbyAndOneThatTakesOverStays() {
        writer("busy", 500);
        MemoryCharge standby = standby("standby", 150);
        MemoryCharge idle = writer("idle", 200);
        idle.lastUsed(Optional.of(now.minus(IDLE)));

        MemoryCharge wake = wake(L1);
        idle.release();
        assertTrue(runs(wake));
        standby.givesWay(Optional.empty());

        assertFalse(runs(wake(L1)));
        assertEquals(List.of("sleep idle"), asked);
    }

    @Test
    void theMemoryOfACrashedWriterIsKeptForItsSuccessorForAWhile() {
        writer("busy", 700);
        MemoryCharge crashed = writer("crashed", 200);
        MemoryCharge other = wake(L1);

        crashed.ends();
        crashed.keepFor("db");
        assertFalse(runs(other));
        MemoryCharge next = ledger.requestWriter(Optional.empty(), "db", L1, Urgency.WAKE, now);
        assertTrue(runs(next));

        next.keepFor("db");
        assertFalse(runs(other));
        pass(MemoryLedger.KEEP_TIME.plusSeconds(1));
        assertTrue(runs(other));
    }

    @Test
    void aSizeOrATimeWithoutItsUnitIsAMistake() {
        Config typed =
                ConfigFactory.parseString("spg99.compute { memory = 12, room-timeout = 20, early-sleep-after = 5s }");

        assertTrue(CapacitySettings.mistake(typed, "spg99.compute.memory").isPresent());
        assertTrue(CapacitySettings.mistake(typed, "spg99.compute.room-timeout").isPresent());
        assertFalse(CapacitySettings.mistake(typed, "spg99.compute.early-sleep-after")
                .isPresent());
    }

    @Test
    void reservedProfilesAreChargedWhole() {
        ledger.use(new CapacitySettings(1200 * MIB, true, IDLE));
        ledger.request(Optional.empty(), L1, Urgency.ALWAYS, now).rests();
        writer("first", 50);
        writer("second", 50);

        assertFalse(runs(wake(L1)));
        assertEquals((1024 + 32) * MIB, ledger.room().used());
        assertTrue(ledger.whyNoRoom(L3).contains("more than a compute node has"));
    }

    private MemoryCharge wakeOf(String tenant) {
        now = now.plusMillis(1);
        return ledger.request(Optional.of(tenant), L1, Urgency.WAKE, now);
    }

    /** Returns servers that were used at this moment. */
    private List<MemoryCharge> serversOf(String tenant, int count, long mebibytes) {
        List<MemoryCharge> servers = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            String name = tenant + number;
            MemoryCharge charge = ledger.request(Optional.of(tenant), L1, Urgency.ALWAYS, now);
            now = now.plusMillis(1);
            charge.serves(() -> asked.add("sleep " + name));
            charge.lastUsed(Optional.of(now));
            use(charge, mebibytes);
            servers.add(charge);
        }
        return servers;
    }

    @Test
    void aTenantThatHoldsLittleWakesAtOnceOnAFullNode_andStopsNobody() {
        serversOf("loud", 16, 50);
        pass(Duration.ofSeconds(2));
        MemoryCharge loud = wakeOf("loud");

        assertTrue(runs(wakeOf("quiet")));

        assertFalse(runs(loud));
        assertEquals(List.of(), asked);
    }

    @Test
    void whenTheReserveIsUsed_theLargestTenantGivesUpTheServersThatWereUsedLongestAgo() {
        List<MemoryCharge> loud = serversOf("loud", 16, 50);
        serversOf("middle", 3, 50);
        loud.get(0).lastUsed(Optional.empty());
        MemoryCharge more = wakeOf("loud");
        MemoryCharge quiet = wakeOf("quiet");
        assertEquals(List.of(), asked);

        pass(Duration.ofSeconds(2));
        assertEquals(List.of("sleep loud1", "sleep loud2"), asked);
        loud.get(1).release();
        loud.get(2).release();

        assertTrue(runs(quiet));
        assertFalse(runs(more));
        assertEquals(2, asked.size());
    }

    @Test
    void nothingIsTakenBackForATenantThatHoldsMuch_orFromOneThatHasOneServer() {
        serversOf("first", 10, 50);
        serversOf("second", 7, 50);
        MemoryCharge second = wakeOf("second");
        pass(Duration.ofSeconds(2));
        assertFalse(runs(second));
        assertEquals(List.of(), asked);

        second.release();
        serversOf("single", 1, 600);
        pass(Duration.ofSeconds(2));
        assertFalse(runs(wakeOf("quiet")));
        assertEquals(List.of(), asked);
    }

    @Test
    void aSmallDatabaseWakesBesideALargeOneOfItsTenant() {
        serversOf("only", 1, 850);

        assertTrue(runs(wakeOf("only")));
    }

    @Test
    void onALargeNodeLostWritersKeepHalfOfTheLastTenth_andOtherTenantsAQuarter() {
        ledger.use(new CapacitySettings(12_800 * MIB, false, IDLE));
        serversOf("loud", 1, 11_520);

        assertEquals(2, countAdmitted(() -> wakeOf("loud")));
        assertEquals(3, countAdmitted(() -> wakeOf("quiet")));
        assertEquals(5, countAdmitted(() -> ledger.request(Optional.empty(), L1, Urgency.LOST_WRITER, now)));
    }

    private static long countAdmitted(Supplier<MemoryCharge> request) {
        return Stream.generate(request).takeWhile(MemoryLedgerTest::runs).count();
    }

    @Test
    void waitingWakesTakeTurnsByTenant() {
        MemoryCharge full = writer("full", 1000);
        List<String> order = new ArrayList<>();
        for (String name : List.of("a1", "a2", "a3", "b1", "b2", "c1")) {
            wakeOf(name.substring(0, 1)).admission().thenRun(() -> order.add(name));
        }

        full.release();

        assertEquals(List.of("a1", "b1", "c1", "a2", "b2", "a3"), order);
    }
}
