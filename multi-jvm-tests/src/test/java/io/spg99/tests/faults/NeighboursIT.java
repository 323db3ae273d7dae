package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.tests.faults.support.Neighbours;
import io.spg99.tests.faults.support.SmallDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code DockerIT} runs the same steps in a container with a CPU limit. */
@Slow.Faults
@Ci
class NeighboursIT {

    @Test
    void whenOneDatabaseTakesAllOfEachResource_thenTheOthersSeeNoError() throws Exception {
        SmallDisk.assumePossible();
        Path home = DevProcess.temporaryDirectory();
        Path data = Files.createDirectory(home.resolve("data"));
        Path logs = Files.createDirectory(home.resolve("logs"));
        Process process = DevProcess.launch(
                SmallDisk.wrapper(data, logs, Neighbours.DISK_MEGABYTES),
                data,
                Neighbours.SETTINGS.toArray(String[]::new));
        try (DevProcess dev = DevProcess.ready(process, SmallDisk.seenBy(process.pid(), data));
                Neighbours neighbours =
                        new Neighbours(dev.api(), dev.get("gateway_host") + ":" + dev.get("gateway_port"))) {
            neighbours.exhaustEachResource();

            assertEquals(
                    List.of(),
                    Files.readAllLines(logs.resolve("spg99.log")).stream()
                            .filter(line -> line.matches(".*(No space left|PANIC|disk is full).*"))
                            .filter(line -> !line.matches(".* loud/shop .* takes no more WAL.*"))
                            // A check of health may fall into the time in which loud/shop is refused.
                            .filter(line -> !line.matches(".*HealthCollector.* Safekeeper sk. on dev refuses WAL.*"))
                            .toList());
        } finally {
            process.destroyForcibly().waitFor();
            FileTree.delete(home);
        }
    }
}
