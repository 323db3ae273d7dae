package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.Parallel;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Branches and restores of databases that are under load and meet faults. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class HistoryIT {

    /** @param at as the API takes it; the moment lies between the ledger's two marks */
    private record Moment(Object at, long from, long to) {}

    @Test
    @Ci
    void givenALedgerOverCrashesAndHandoffs_whenBranchedAtRandomMoments_thenEachBranchHasExactlyItsCommits(
            FaultPlatform platform) throws Exception {
        SplittableRandom random = new SplittableRandom(Seed.get());
        FaultDatabase parent = platform.createDatabase();
        try (Ledger ledger = parent.openLedger(4, 50)) {
            List<Moment> moments = new ArrayList<>();
            for (int round = 0; round < Rounds.of(4, 50); round++) {
                ledger.awaitProgress(random.nextInt(1, 100));
                moments.add(note(ledger));
                if (round % 4 == 0) {
                    crash(parent);
                } else if (round % 4 == 2) {
                    String profile = round % 8 == 2 ? "L2" : "L1";
                    parent.scale(profile);
                    parent.awaitProfile(profile);
                }
            }
            // Every client has then seen the last fault.
            ledger.awaitProgress(200);
            long generation = parent.generation();
            Map<String, Integer> failures = ledger.failures();

            for (Moment moment : moments) {
                verify(ledger, parent.branch("b" + moment.from(), moment.at()), moment);
            }
            for (int round = 0; round < Rounds.of(1, 10); round++) {
                long from = ledger.mark();
                FaultDatabase branch = parent.branch("now" + round, "now");
                verify(ledger, branch, new Moment("now", from, ledger.mark()));
            }

            assertEquals(generation, parent.generation());
            assertEquals(failures, ledger.failures(), "the parent's clients notice nothing");
            ledger.stop();
            ledger.verify();
        }
    }

    private static Moment note(Ledger ledger) {
        long from = ledger.mark();
        return new Moment(Instant.now(), from, ledger.mark());
    }

    private static void crash(FaultDatabase database) throws IOException {
        long generation = database.generation();
        // After a handoff, the previous generation's postmaster may still be there.
        Path pidFile = database.agent().directory().resolve("postmaster.pid");
        ProcessSignal.KILL.send(Long.parseLong(Files.readAllLines(pidFile).getFirst()));
        database.awaitReadyAfter(generation);
    }

    private static void verify(Ledger ledger, FaultDatabase branch, Moment moment) throws Exception {
        ledger.verify(branch.url(), moment.from(), moment.to());
        branch.amcheck();
        branch.platform().dev().api().delete(branch.path() + "?force=true&purge=true");
    }

    @Test
    @Ci
    void givenSixteenClients_whenRestored_thenEachHasAtMostOneErrorAndTheRestoreCanBeUndone(FaultPlatform platform)
            throws Exception {
        FaultDatabase database = platform.createDatabase();
        database.execute("CREATE TABLE entry (client int, number int)");
        Queue<String> errors = new ConcurrentLinkedQueue<>();
        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        AtomicBoolean running = new AtomicBoolean(true);
        Instant empty = Instant.now();
        List<Thread> clients = IntStream.range(0, 16)
                .mapToObj(client -> Thread.ofPlatform()
                        .daemon()
                        .start(() -> insert(database, client, running, acknowledged, errors)))
                .toList();
        try {
            awaitMore(acknowledged, 200);
            Set<String> beforeRestore = Set.copyOf(acknowledged);

            database.restore(empty);

            awaitMore(acknowledged, 200);
            assertTrue(Collections.disjoint(beforeRestore, entries(database)));
        } finally {
            running.set(false);
            for (Thread client : clients) {
                assertTrue(client.join(WaitLimits.HANG));
            }
        }
        assertEquals(
                errors.size(),
                errors.stream().map(error -> error.split(":", -1)[0]).distinct().count(),
                errors::toString);
        assertTrue(errors.stream().allMatch(error -> error.matches("\\d+:(57P01|08007)")), errors::toString);

        // Each acknowledged row is on exactly one side of the restore.
        Set<String> after = entries(database);
        database.restore(database.history().at("/restores/0/undo_lsn").asText());
        Set<String> before = entries(database);
        assertTrue(Collections.disjoint(before, after));
        acknowledged.removeAll(before);
        acknowledged.removeAll(after);
        assertEquals(Set.of(), acknowledged);
        database.amcheck();
    }

    private static void insert(
            FaultDatabase database, int client, AtomicBoolean running, Set<String> acknowledged, Queue<String> errors) {
        int number = 0;
        while (running.get()) {
            try (Connection connection = database.connect();
                    Statement statement = connection.createStatement()) {
                while (running.get()) {
                    statement.execute("INSERT INTO entry VALUES (%d, %d)".formatted(client, ++number));
                    acknowledged.add(client + "/" + number);
                }
            } catch (SQLException e) {
                errors.add(client + ":" + e.getSQLState());
            }
        }
    }

    private static void awaitMore(Set<String> acknowledged, int count) {
        int goal = acknowledged.size() + count;
        Awaitility.await("commits").atMost(WaitLimits.HANG).until(() -> acknowledged.size() >= goal);
    }

    private static Set<String> entries(FaultDatabase database) throws SQLException {
        Set<String> found = new HashSet<>();
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT client || '/' || number FROM entry")) {
            while (rows.next()) {
                found.add(rows.getString(1));
            }
        }
        return found;
    }

    /** The old writer is frozen, and moved away from where the next start of the platform would find and kill it. */
    @Test
    void givenAFrozenWriter_whenItThawsAfterARestore_thenItAcknowledgesNothing(FaultPlatform platform)
            throws Exception {
        FaultDatabase database = platform.createDatabase();
        database.execute("CREATE TABLE entry (client int, number int)");
        Instant empty = Instant.now();
        database.execute("INSERT INTO entry VALUES (1, 1)");
        long postmaster = database.postmaster();
        Path elsewhere = Files.createDirectory(platform.postgresDirectory().resolve("away"));
        Path away = elsewhere.resolve("old");
        WriterAgent agent = database.agent();
        try (Connection direct = agent.connect(database.name());
                Statement statement = direct.createStatement()) {
            List<Long> frozen = database.processes();
            for (long pid : frozen) {
                ProcessSignal.STOP.send(pid);
            }
            platform.killDev();
            Files.move(agent.directory(), away);
            platform.startDev();

            database.restore(empty);

            CompletableFuture<Boolean> commit = Blocking.run(
                    work -> Thread.ofPlatform().daemon().start(work),
                    () -> statement.execute("INSERT INTO entry VALUES (2, 2)"));
            for (long pid : frozen) {
                if (pid != postmaster) {
                    ProcessSignal.CONT.send(pid);
                }
            }
            Awaitility.await("the old writer's commit waits")
                    .during(Duration.ofSeconds(5))
                    .atMost(WaitLimits.HANG)
                    .until(() -> !commit.isDone()
                            && PostgresProcesses.workingIn(away).stream()
                                    .map(PostgresProcesses::title)
                                    .anyMatch(title -> title.contains("INSERT waiting for")));
            ProcessSignal.CONT.send(postmaster);
            Awaitility.await("the commit's answer").atMost(WaitLimits.HANG).until(commit::isDone);
            assertTrue(commit.isCompletedExceptionally(), "a late commit was acknowledged");
        } finally {
            for (long pid : PostgresProcesses.workingIn(elsewhere)) {
                ProcessSignal.KILL.send(pid);
            }
            FileTree.delete(elsewhere);
        }
        assertEquals(Set.of(), entries(database));
    }

    @Test
    void givenBranchesThatShareAReplay_whenTheyWake_thenEachHasItsNameAndOnlyItsOwnWrites(FaultPlatform platform)
            throws Exception {
        FaultDatabase parent = platform.createDatabase();
        parent.execute("CREATE TABLE entry (client int, number int)", "INSERT INTO entry VALUES (1, 1)");
        Instant moment = Instant.now();
        parent.execute("INSERT INTO entry VALUES (2, 2)");

        List<FaultDatabase> branches = Parallel.map(List.of(0, 1, 2), 3, i -> parent.branch("shared_" + i, moment));

        for (int i = 0; i < branches.size(); i++) {
            FaultDatabase branch = branches.get(i);
            branch.execute("INSERT INTO entry VALUES (3, right(current_database(), 1)::int)");
            assertEquals(Set.of("1/1", "3/" + i), entries(branch));
            delete(platform, branch);
        }
    }

    private static void delete(FaultPlatform platform, FaultDatabase database) {
        platform.dev().api().delete(database.path() + "?force=true&purge=true");
        Awaitility.await("deletion")
                .atMost(WaitLimits.HANG)
                .until(() -> platform.dev().api().get(database.path()).status() == 404);
    }

    @Test
    void givenASafekeeperIsDown_whenADatabaseIsBranchedAndRestored_thenBothWorkAndOutliveTheParent(
            FaultPlatform platform) throws Exception {
        FaultDatabase parent = platform.createDatabase();
        parent.execute("CREATE TABLE entry (client int, number int)", "INSERT INTO entry VALUES (1, 1)");
        Instant one = Instant.now();
        parent.execute("INSERT INTO entry VALUES (2, 2)");
        parent.await(json -> json.path("state").asText().equals("ready"));
        platform.safekeeper("sk1").freeze();

        FaultDatabase branch = parent.branch("child", "now");
        parent.restore(one);

        assertEquals(Set.of("1/1"), entries(parent));
        platform.safekeeper("sk1").thaw();
        FaultDatabase grandchild = branch.branch("grandchild", "now");
        delete(platform, parent);
        delete(platform, branch);
        assertEquals(Set.of("1/1", "2/2"), entries(grandchild));
    }
}
