package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a write that has not ended counts as a failed disk. {@code FailedDiskTest} has real ones. */
class DiskWritesTest {

    private final Queue<Runnable> begun = new ArrayDeque<>();
    private long finished;

    @TempDir
    private Path data;

    private Map<String, String> examine(DiskWrites writes) {
        return writes.examine(List.of(new Disks.Mount("data", data)));
    }

    @ParameterizedTest
    @CsvSource({"still, 5", "unknown, 15", "busy, 60"})
    void givenAWriteThatDoesNotEnd_thenItsLimitDependsOnTheProgressOfItsDevice(String device, int limit) {
        DiskWrites writes = new DiskWrites(
                begun::add,
                directory -> device.equals("unknown")
                        ? OptionalLong.empty()
                        : OptionalLong.of(device.equals("busy") ? finished++ : finished));
        for (int i = 0; i < limit; i++) {
            assertEquals(Map.of(), examine(writes));
        }
        assertEquals(Map.of("data", "a write does not end"), examine(writes));
        assertEquals(1, begun.size(), "a disk that hangs takes one thread");

        begun.remove().run();
        assertEquals(Map.of(), examine(writes));
    }

    @Test
    void givenAWorkingDisk_thenNoFileStays() throws IOException {
        DiskWrites writes = new DiskWrites(Runnable::run, DiskWrites::finishedWrites);
        examine(writes);
        assertEquals(Map.of(), examine(writes));
        try (Stream<Path> files = Files.list(data)) {
            assertEquals(List.of(), files.toList());
        }
    }
}
