package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.process.Program;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** An ext4 file system under one machine's PostgreSQL servers. Only the node sees it, and it ends with the node. */
final class FreezableDisk {

    /**
     * Not even SIGKILL ends a process that waits for a frozen file system, so the thaw must not depend on the test. The inner
     * shell is neither its descendant nor in its session, and thaws when its input ends, for whatever reason.
     */
    private static final String FREEZE = """
            cat | setsid --fork sh -c '
                exec 3<"$0" && fsfreeze --freeze /dev/fd/3 || { echo failed; exit; }
                trap "" HUP INT PIPE TERM
                echo frozen
                read -r _
                fsfreeze --unfreeze /dev/fd/3' "$0"
            """;

    private final Path directory;

    private FreezableDisk(Path directory) {
        this.directory = directory;
    }

    /** Restarts the machine's node with such a disk. */
    static FreezableDisk install(ThreeMachines cluster, int machine) throws IOException, InterruptedException {
        assumeTrue(Program.succeeds("losetup", "--find"), "there is no free loop device");
        Path postgres = cluster.data(machine).resolve("postgres");
        cluster.type(machine, "truncate --size 16G disk");
        cluster.type(machine, "mkfs.ext4 -q -O ^has_journal disk");
        cluster.stop(machine);
        cluster.startAfter(
                machine,
                "mount -o loop,noinit_itable disk %1$s && rm disk && rmdir %1$s/lost+found".formatted(postgres));
        cluster.awaitHealth();
        return new FreezableDisk(cluster.seenByNode(machine, postgres));
    }

    /** Each write waits until the result is closed. Reads still work. */
    Closeable freeze() throws IOException {
        // Without the node's mount, this path would lead to a file system of the real machine.
        assertNotEquals(
                Files.getAttribute(directory.resolve(".."), "unix:dev"),
                Files.getAttribute(directory, "unix:dev"),
                "nothing is mounted at " + directory);
        Process freezer = new ProcessBuilder("sh", "-c", FREEZE, directory.toString())
                .redirectErrorStream(true)
                .start();
        String said = freezer.inputReader().readLine();
        if (!"frozen".equals(said)) {
            freezer.getOutputStream().close();
            throw new IOException("cannot freeze " + directory + ": " + said);
        }
        return () -> {
            freezer.getOutputStream().close();
            // This write returns only after the thaw.
            Files.delete(Files.createFile(directory.resolve("thawed")));
        };
    }
}
