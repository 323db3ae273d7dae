package io.spg99.operations.health;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node examines a real ext4 that fails. Only a shell has mounted it, which thaws it when its input ends. */
class FailedDiskTest {

    private static final String SHELL = """
            cd "$1" && mkdir data && truncate -s 64M image && mkfs.ext4 -q -F -m 0 image \\
                && mount -o loop,errors=remount-ro image data || exit
            trap 'fsfreeze --unfreeze data' EXIT
            echo done
            while read -r command; do eval "$command" && echo done || echo failed; done
            """;

    private static final HealthSettings DEFAULTS = HealthSettings.from(ConfigFactory.parseFile(
            Path.of("../cluster-config/src/main/resources/spg99.conf").toFile()));

    private Process shell;
    private Path data;
    private SelfCheck check;

    @BeforeEach
    void mount(@TempDir Path home) throws IOException {
        shell = new ProcessBuilder("unshare", "--mount", "sh", "-c", SHELL, "sh", home.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        data = Path.of("/proc/" + shell.pid() + "/root" + home.resolve("data"));
        SelfCheck.Subject node = new SelfCheck.Subject(
                "db1",
                1,
                new Disks(data, data.resolve("postgres")),
                new CertificateExpiry(home, List.of(), Optional.empty()),
                Optional.empty(),
                List.of("sk1"),
                List::of,
                () -> 0,
                Optional::empty);
        check = new SelfCheck(node, DEFAULTS, new SimpleMeterRegistry(), List::of, Optional::empty);
        assumeTrue("done".equals(shell.inputReader(UTF_8).readLine()), "needs root, mkfs.ext4 and a loop device");
    }

    @AfterEach
    void unmount() throws IOException, InterruptedException {
        check.close();
        shell.getOutputStream().close();
        assertTrue(shell.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS));
    }

    private void run(String command) throws IOException {
        shell.outputWriter(UTF_8).append(command).append('\n').flush();
        assertEquals("done", shell.inputReader(UTF_8).readLine(), command);
    }

    private SelfCheck.Result examine() {
        return check.examine(Instant.now());
    }

    private static List<String> diskFaults(SelfCheck.Result result) {
        return result.report().faults().stream()
                .filter(fault -> fault.kind() == Kind.DISK)
                .map(Fault::message)
                .toList();
    }

    private SelfCheck.Result awaitUnfit() {
        SelfCheck.Result result =
                await().until(this::examine, found -> found.unfit().isPresent());
        assertEquals(Optional.of("its data disk is read-only or hangs"), result.unfit());
        assertFalse(result.report().canWriteWal());
        return result;
    }

    @Test
    void givenAFrozenDisk_thenTheNodeIsUnfitUntilItIsThawed() throws IOException {
        assertTrue(DiskWrites.finishedWrites(data).isPresent(), "the device is known");
        run("fsfreeze --freeze data");
        assertEquals(List.of("the data disk of db1 cannot be written: a write does not end"), diskFaults(awaitUnfit()));

        run("fsfreeze --unfreeze data");
        await().until(
                        this::examine,
                        found -> found.unfit().isEmpty() && diskFaults(found).isEmpty());
    }

    @Test
    void givenADiskThatAnErrorHasMadeReadOnly_thenTheNodeIsUnfit() throws IOException {
        run("mount -o remount,abort data");
        String fault = diskFaults(awaitUnfit()).getFirst();
        assertTrue(fault.startsWith("the data disk of db1 cannot be written"), fault);
    }

    @Test
    void givenAFullDisk_thenItsWritesDoNotCountAsFailed() throws IOException {
        run("! cat /dev/zero > data/filler");
        DiskWrites writes = new DiskWrites(Runnable::run, DiskWrites::finishedWrites);
        List<Disks.Mount> mounts = List.of(new Disks.Mount("data", data));
        writes.examine(mounts);
        assertEquals(Map.of(), writes.examine(mounts));
        assertEquals(Optional.of("its data disk is full"), examine().unfit());
    }
}
