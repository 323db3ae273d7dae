package io.spg99.compute.cpu;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test moves the time, and writes the files as two servers on a machine with two CPUs would. */
class CpuSharingTest {

    private static final long SECOND = 1_000_000_000;

    // These are the fields of a CpuFile.
    private static final int LIMIT = 0;
    private static final int USED = 2;
    private static final int WAITED = 3;
    private static final int ACTIVE = 4;

    @TempDir
    private Path root;

    private CpuSharing sharing;
    private Path loud;
    private Path quiet;
    private long now;
    private long busyTicks = 1;

    @BeforeEach
    void addServers() throws IOException {
        Files.createDirectories(root.resolve("proc/self"));
        Files.writeString(root.resolve("proc/self/status"), "Cpus_allowed_list:\t0-1\n");
        Files.writeString(root.resolve("proc/stat"), "cpu0 1 0 0 0 0 0 0\ncpu1 1 0 0 0 0 0 0\n");
        sharing = new CpuSharing(root);
        loud = add("loud");
        quiet = add("quiet");
        now = System.nanoTime();
    }

    @AfterEach
    void removeServers() {
        List.of(loud, quiet).forEach(sharing::remove);
    }

    private Path add(String name) throws IOException {
        Path pgdata = Files.createDirectories(root.resolve(name));
        Files.write(pgdata.resolve(CpuFile.NAME), new byte[5 * Long.BYTES]);
        sharing.add(pgdata, new CpuSharing.Owner(name, name, 0.5));
        return pgdata;
    }

    private static long raise(Path pgdata, int field, long by) throws IOException {
        Path file = pgdata.resolve(CpuFile.NAME);
        ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
        long value = content.getLong(field * Long.BYTES) + by;
        Files.write(file, content.putLong(field * Long.BYTES, value).array());
        return value;
    }

    private static double limitOf(Path pgdata) throws IOException {
        return raise(pgdata, LIMIT, 0) / 1e6;
    }

    /** The loud server has twenty busy sessions. */
    private void passSeconds(int seconds) throws IOException {
        for (int i = 0; i < seconds; i++) {
            double limit = limitOf(loud);
            raise(loud, USED, (long) (SECOND * (limit == 0 ? 2 : limit)));
            raise(loud, WAITED, limit == 0 ? 0 : 19 * SECOND);
            busyTicks += (long) (100 * (limit == 0 ? 2 : limit));
            Files.writeString(
                    root.resolve("proc/stat"), "cpu0 %d 0 0 0 0 0 0\ncpu1 1 0 0 0 0 0 0\n".formatted(busyTicks));
            now += SECOND;
            sharing.divide(now);
        }
    }

    @Test
    void aBusyServerGivesWayWhileAnotherIsInUse_andNotBeforeOrAfter() throws IOException {
        passSeconds(3);
        assertEquals(0, limitOf(loud));
        assertFalse(sharing.hasLightUse());

        raise(quiet, ACTIVE, 1);
        passSeconds(3);
        assertEquals(1, limitOf(loud));
        assertEquals(0, limitOf(quiet));
        assertTrue(sharing.hasLightUse());
        assertEquals(
                Optional.of("its sessions are limited to 1.00 CPUs, because other databases are in use"),
                sharing.heldBack(loud));
        assertEquals(Optional.empty(), sharing.heldBack(quiet));
        assertEquals(Duration.ofSeconds(2), sharing.withheld(loud), "the machine had only one more CPU");

        passSeconds((int) CpuAccount.IN_USE_FOR.toSeconds());
        assertEquals(0, limitOf(loud));
        assertEquals(Optional.empty(), sharing.heldBack(loud));
    }

    @Test
    void whenTheOtherServerEnds_thenTheLimitIsLifted() throws IOException {
        raise(quiet, ACTIVE, 1);
        passSeconds(2);
        assertEquals(1, limitOf(loud));

        sharing.remove(quiet);
        passSeconds(1);

        assertEquals(0, limitOf(loud));
    }

    @Test
    void theStartOfAnotherDatabaseCountsAsUse_butNotThatOfItsOwnStandby() throws IOException {
        passSeconds(1);
        sharing.onStart("loud");
        passSeconds(2);
        assertEquals(0, limitOf(loud));

        sharing.onStart("waking");
        passSeconds(1);
        assertEquals(1, limitOf(loud));

        passSeconds((int) CpuAccount.IN_USE_FOR.toSeconds());
        assertEquals(0, limitOf(loud));
    }

    @Test
    void aNodeIsShortAfterAWholePeriodOfHighLoad_inWhichWithheldTimeCounts() throws IOException {
        for (int second = 0; second < CpuLoad.PERIOD.toSeconds(); second++) {
            raise(quiet, ACTIVE, 1);
            passSeconds(1);
            assertFalse(sharing.load().filter(CpuLoad::shortage).isPresent());
        }

        passSeconds(1);

        assertEquals(1, limitOf(loud), 0.1);
        CpuLoad load = sharing.load().orElseThrow();
        assertTrue(load.shortage());
        assertEquals(1, load.share(), 0.05);
        assertEquals(2, sharing.wantedBy(loud), 0.1);
        assertEquals(0, sharing.wantedBy(quiet));
    }

    @Test
    void aMachineThatOnlyOtherWorkKeepsBusyIsNotShort() throws IOException {
        sharing.remove(loud);

        passSeconds(30);

        assertEquals(Optional.of(new CpuLoad(2, 2, 0, 0, false)), sharing.load());
    }

    /** Only a round forgets a start, so a node that does not share its CPUs would keep them all. */
    @Test
    void beforeTheFirstRound_noStartIsRemembered() throws IOException {
        sharing.onStart("waking");
        passSeconds(2);

        assertEquals(0, limitOf(loud));
    }
}
