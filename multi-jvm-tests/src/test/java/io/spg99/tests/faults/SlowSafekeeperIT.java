package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.client.Browser;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.FaultyLink;
import io.spg99.tests.faults.support.FaultyLink.Direction;
import io.spg99.tests.faults.support.FaultyLink.End;
import io.spg99.tests.faults.support.Figures;
import io.spg99.tests.faults.support.NetworkNamespace;
import io.spg99.tests.faults.support.SharedPlatform;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Safekeepers that are slow or cut off, each behind a link of its own: a commit takes as long as the second fastest of them
 * needs, whatever the third does.
 */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
@ResourceLock(Browser.HOST_NETWORK)
class SlowSafekeeperIT {

    private static final Duration DELAY = Duration.ofMillis(300);

    private static final int COMMITS = Rounds.of(20, 200);
    private static final int SLOW_COMMITS = Rounds.of(7, 50);
    private static final int STREAK = 7;

    private static final String INSERT = "INSERT INTO committed VALUES (1)";

    private final FaultPlatform platform;
    private FaultDatabase database;
    private Connection client;

    SlowSafekeeperIT(FaultPlatform platform) {
        this.platform = platform;
    }

    private FaultyLink link(String id) {
        return platform.link(id);
    }

    @BeforeEach
    void connect() throws Exception {
        database = platform.createDatabase();
        database.execute("CREATE TABLE committed (n int)");
        client = database.connect();
        database.awaitAllFollow();
    }

    @AfterEach
    void disconnect() throws Exception {
        FaultPlatform.SAFEKEEPERS.forEach(id -> link(id).heal());
        client.close();
    }

    private long commitNanos(PreparedStatement insert) throws SQLException {
        long begin = System.nanoTime();
        assertEquals(1, insert.executeUpdate());
        return System.nanoTime() - begin;
    }

    /**
     * Commits at least {@code count} times, and until {@link #STREAK} commits in a row each took less than
     * {@code bound}. A busy machine only postpones such a streak. Commits that wait for a link with that delay never
     * make one, even if only some of them wait.
     *
     * @return the median of all commits, in milliseconds
     */
    private long commitUntilFasterThan(Duration bound, int count, String what) throws SQLException {
        List<Long> nanos = new ArrayList<>();
        long begin = System.nanoTime();
        try (PreparedStatement insert = client.prepareStatement(INSERT)) {
            int streak = 0;
            while (streak < STREAK || nanos.size() < count) {
                long took = commitNanos(insert);
                nanos.add(took);
                if (streak < STREAK) {
                    streak = took < bound.toNanos() ? streak + 1 : 0;
                    assertTrue(
                            FaultPlatform.millisSince(begin) < WaitLimits.HANG.toMillis(),
                            () -> "%s: no %d commits in a row under %d ms; median of %d commits = %d ms"
                                    .formatted(what, STREAK, bound.toMillis(), nanos.size(), medianMillis(nanos)));
                }
            }
        }
        long millis = medianMillis(nanos);
        figure(what, millis);
        return millis;
    }

    private long medianCommitMillis(int count) throws SQLException {
        List<Long> nanos = new ArrayList<>();
        try (PreparedStatement insert = client.prepareStatement(INSERT)) {
            for (int i = 0; i < count; i++) {
                nanos.add(commitNanos(insert));
            }
        }
        return medianMillis(nanos);
    }

    private static long medianMillis(List<Long> nanos) {
        return TimeUnit.NANOSECONDS.toMillis(
                Figures.median(nanos.stream().mapToLong(Long::longValue).toArray()));
    }

    /** A retransmission is the shortest delay that a fault adds here, so a faster commit has waited for no fault. */
    private void assertFast(String what) throws SQLException {
        commitUntilFasterThan(FaultyLink.RETRANSMISSION, COMMITS, what);
    }

    private void assertAsSlowAsTheDelay(String what) throws SQLException {
        long millis = commitUntilFasterThan(DELAY.multipliedBy(2), SLOW_COMMITS, what);
        assertTrue(millis >= DELAY.toMillis(), "%s: median of a commit = %d ms".formatted(what, millis));
    }

    private static void figure(String what, long millis) {
        System.out.println("[figures] commit, " + what + ": median " + millis + " ms");
    }

    @Test
    void givenOneSlowSafekeeper_whenCommitting_thenTheSecondFastestCounts() throws Exception {
        assertFast("three fast Safekeepers");
        for (String id : FaultPlatform.SAFEKEEPERS) {
            for (Direction direction : Direction.values()) {
                link(id).delay(direction, DELAY);
                assertFast(id + " slow by " + DELAY.toMillis() + " ms " + direction);
                link(id).heal();
            }
        }
    }

    @Test
    void givenTwoSlowSafekeepers_whenCommitting_thenTheFasterOfThemCounts() throws Exception {
        for (Direction direction : Direction.values()) {
            link("sk1").delay(direction, DELAY);
            link("sk2").delay(direction, DELAY.multipliedBy(3));
            assertAsSlowAsTheDelay(
                    "sk1 slow by %d ms, sk2 by %d ms, %s".formatted(DELAY.toMillis(), 3 * DELAY.toMillis(), direction));
            link("sk1").heal();
            assertFast("sk2 still slow");
            link("sk2").heal();
        }
    }

    @Test
    void givenALinkThatLosesPackets_whenCommitting_thenTheOthersCount() throws Exception {
        for (String id : FaultPlatform.SAFEKEEPERS) {
            for (Direction direction : Direction.values()) {
                link(id).lose(direction);
                assertFast("packets of " + id + " lost " + direction);
                link(id).heal();
            }
        }
        // Where the second fastest loses them it is felt.
        link("sk1").hold(Direction.FROM_SAFEKEEPER);
        link("sk2").lose(Direction.FROM_SAFEKEEPER);
        long millis = medianCommitMillis(SLOW_COMMITS);
        figure("sk1 cut off, packets of sk2 lost", millis);
        assertTrue(millis >= FaultyLink.RETRANSMISSION.toMillis(), "median of a commit = %d ms".formatted(millis));
    }

    @Test
    void givenASafekeeperThatIsCutOff_whenCommitting_thenTheOthersCountAndItCatchesUp() throws Exception {
        for (String id : FaultPlatform.SAFEKEEPERS) {
            for (Direction direction : Direction.values()) {
                link(id).hold(direction);
                assertFast(id + " cut off " + direction);
                link(id).heal();
                database.awaitAllFollow();
            }
        }
    }

    @Test
    void givenAConnectionThatIsHalfOpen_whenCommitting_thenTheOthersCountAndItCatchesUp() throws Exception {
        for (String id : FaultPlatform.SAFEKEEPERS) {
            for (End end : End.values()) {
                link(id).endFor(end);
                assertFast("connections of " + id + " ended for " + end + " only");
                if (!Rounds.all()) {
                    link(id).heal();
                }
                // Else both sides find out by themselves that nobody is there: 60 s of silence.
                database.awaitAllFollow(WaitLimits.HANG.plusSeconds(60));
                link(id).heal();
                database.awaitAllFollow();
            }
        }
    }

    /** Two cut off in either direction: nothing is acknowledged before one of them is back. */
    @Test
    void givenTwoSafekeepersThatAreCutOff_whenCommitting_thenCommitsWait() throws Exception {
        for (Direction direction : Direction.values()) {
            link("sk2").hold(direction);
            link("sk3").hold(direction);
            try (PreparedStatement insert = client.prepareStatement(INSERT)) {
                FutureTask<Integer> commit = new FutureTask<>(insert::executeUpdate);
                Thread.ofPlatform().daemon().start(commit);
                try {
                    Awaitility.await("the commit waits")
                            .during(Duration.ofSeconds(1))
                            .atMost(WaitLimits.HANG)
                            .until(() -> !commit.isDone() && database.agent().number(FaultDatabase.WAITING) == 1);
                } finally {
                    // The statement cannot be closed while its commit waits.
                    link("sk2").heal();
                    link("sk3").heal();
                }
                assertEquals(
                        1, commit.get(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS), "acknowledged when they are back");
            }
            database.awaitAllFollow();
        }
    }

    /** The Safekeeper's own sockets, over a cable that the kernel cuts: nobody is told, packets are lost. */
    @Test
    void givenASafekeeperBehindACable_whenItIsCut_thenTheOthersCountAndItCatchesUp() throws Exception {
        assumeTrue(NetworkNamespace.allowed(), "no right to make a network namespace (root only)");
        for (String id : Rounds.all() ? FaultPlatform.SAFEKEEPERS : List.of("sk3")) {
            cutTheCableOf(id);
        }
    }

    private void cutTheCableOf(String id) throws Exception {
        Path socket = platform.data().resolve("link.sock");
        Files.deleteIfExists(socket);
        try (FaultyLink link = FaultyLink.at(socket);
                NetworkNamespace cable = NetworkNamespace.open(link.socket())) {
            platform.kill(id);
            platform.start(id, cable.address(), List.of(), Map.of());
            database.awaitAllFollow();
            String other = FaultPlatform.SAFEKEEPERS.get((FaultPlatform.SAFEKEEPERS.indexOf(id) + 1) % 3);
            link(other).delay(Direction.TO_SAFEKEEPER, DELAY);
            assertFast(other + " slow, " + id + " behind a cable");
            link(other).heal();
            for (Cut cut : Cut.values()) {
                cut.make(cable);
                assertFast("cable of " + id + " cut: " + cut);
                // A squeezed cable can keep up with small commits, but it needs minutes for these rows.
                database.execute("INSERT INTO committed SELECT generate_series(1, 5000)");
                long behind = behind(id);
                assertTrue(behind > 0, id + " counts as far as it got: cut=" + cut + " behind=" + behind);
                cable.heal();
                database.awaitAllFollow();
            }
        } finally {
            // Without its cable, this Safekeeper would make every later test of the platform wait in vain.
            platform.kill(id);
            platform.startSafekeepers();
        }
    }

    /** Bytes that the writer has and a Safekeeper has not confirmed. */
    private long behind(String safekeeper) throws Exception {
        return database.agent()
                .number("SELECT pg_current_wal_lsn() - flush_lsn FROM pg_stat_replication WHERE application_name = '"
                        + safekeeper + "'");
    }

    private enum Cut {
        BOTH_DIRECTIONS {
            @Override
            void make(NetworkNamespace cable) throws IOException {
                cable.cut();
            }
        },
        TO_SAFEKEEPER {
            @Override
            void make(NetworkNamespace cable) throws IOException {
                cable.cutOutgoing();
            }
        },
        FROM_SAFEKEEPER {
            @Override
            void make(NetworkNamespace cable) throws IOException {
                cable.cutIncoming();
            }
        },
        MOST_OF_IT {
            @Override
            void make(NetworkNamespace cable) throws IOException {
                cable.squeeze();
            }
        };

        abstract void make(NetworkNamespace cable) throws IOException;
    }
}
