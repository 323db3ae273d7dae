package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.Figures;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Safekeepers that are lost, come back, and come back without their disk. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class SafekeeperLossIT {

    private static final int CLIENTS = 4;

    private static final String LEFT = "took decision DownReachable|lost its cluster";
    private static final String JOINED = "joined a cluster";

    /** One that lost its disk is no Safekeeper of this timeline until it has all of it again. */
    @Test
    @Ci
    void givenALoad_whenALostDiskComesBack_thenItCountsOnlyOnceItHasEverything(FaultPlatform platform)
            throws Exception {
        FaultDatabase database = platform.createDatabase();
        try (Ledger ledger = database.openLedger(CLIENTS, 200)) {
            database.awaitAllFollow();
            platform.awaitWholeSafekeepers();
            platform.kill("sk2");
            FileTree.delete(platform.safekeeperDirectory("sk2"));
            ledger.awaitProgress(200);
            platform.kill("sk1");
            platform.start("sk2").awaitReady();

            // Two run, but only one of them has what was acknowledged.
            awaitStandstill(ledger, Duration.ofSeconds(Rounds.of(3, 20)));

            platform.start("sk1");
            ledger.awaitProgress(200);
            database.awaitAllFollow();
            platform.kill("sk3");
            ledger.awaitProgress(200);
            ledger.stop();
            ledger.verify();
            platform.startSafekeepers();
            database.awaitAllFollow();
            database.stop();
            platform.assertSameWal(database);
        }
    }

    @Test
    @Ci
    void givenALoad_whenOneAndThenTwoSafekeepersAreLost_thenCommitsGoOnAndThenWaitUntilOneReturns(
            FaultPlatform platform) throws Exception {
        FaultDatabase database = platform.createDatabase();
        long[] on = new long[Rounds.of(1, 10)];
        long[] caughtUp = new long[on.length];
        try (Ledger ledger = database.openLedger(CLIENTS, 50)) {
            for (int round = 0; round < on.length; round++) {
                String first = FaultPlatform.SAFEKEEPERS.get(round % 3);
                String second = FaultPlatform.SAFEKEEPERS.get((round + 1) % 3);
                database.awaitAllFollow();
                platform.kill(first);
                ledger.awaitProgress(200);
                platform.kill(second);
                awaitStandstill(ledger, Duration.ofSeconds(Rounds.of(2, 10)));
                assertTrue(database.agent().number(FaultDatabase.WAITING) > 0, "clients see that their commits wait");

                long returned = System.nanoTime();
                platform.start(first);
                ledger.awaitProgress(1);
                on[round] = FaultPlatform.millisSince(returned);
                ledger.awaitProgress(200);
                returned = System.nanoTime();
                platform.start(second);
                database.awaitAllFollow();
                caughtUp[round] = FaultPlatform.millisSince(returned);
            }
            ledger.stop();
            assertEquals(Map.of(), ledger.failures(), "each client got its answer on the connection it had");
            ledger.verify();
            database.stop();
            platform.assertSameWal(database);
        }
        Figures.report("commits go on after one of two lost Safekeepers was started", on);
        Figures.report("a Safekeeper has caught up after its process was started", caughtUp);
    }

    /** Safekeepers that reach no control node down themselves. Their reports must not cost the control node later. */
    @Test
    void givenAFrozenControlNode_whenItContinues_thenTheSafekeepersRejoinAndItsWriterStays(FaultPlatform platform)
            throws Exception {
        FaultDatabase database = platform.createDatabase();
        try (Ledger ledger = database.openLedger(CLIENTS, 50)) {
            long writer = database.postmaster();
            for (int round = 0; round < Rounds.of(1, 10); round++) {
                freezeUntilTheSafekeepersLeave(platform);
                ledger.awaitProgress(50);
                database.awaitAllFollow();
            }
            assertEquals(writer, database.postmaster());
            ledger.stop();
            ledger.verify();
        }
    }

    /** Returns when the first has joined again, because commits also go on for a moment while they leave. */
    private static void freezeUntilTheSafekeepersLeave(FaultPlatform platform) throws IOException {
        int left = countInSafekeeperLogs(platform, LEFT);
        int joins = countInSafekeeperLogs(platform, JOINED);
        long program = platform.dev().process().pid();
        ProcessSignal.STOP.send(program);
        try {
            Awaitility.await("the Safekeepers leave").until(() -> countInSafekeeperLogs(platform, LEFT) > left);
        } finally {
            ProcessSignal.CONT.send(program);
        }
        Awaitility.await("a Safekeeper has joined again").until(() -> countInSafekeeperLogs(platform, JOINED) > joins);
    }

    private static int countInSafekeeperLogs(FaultPlatform platform, String pattern) throws IOException {
        int found = 0;
        for (String id : FaultPlatform.SAFEKEEPERS) {
            found += platform.log(id).split(pattern, -1).length - 1;
        }
        return found;
    }

    private static void awaitStandstill(Ledger ledger, Duration how) {
        AtomicInteger last = new AtomicInteger(-1);
        Awaitility.await("commits wait, none is acknowledged")
                .pollInterval(Duration.ofMillis(100))
                .during(how)
                .atMost(how.plus(WaitLimits.HANG))
                .until(() -> {
                    int now = ledger.acknowledged();
                    return last.getAndSet(now) == now;
                });
    }
}
