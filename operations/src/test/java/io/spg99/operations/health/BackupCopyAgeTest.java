package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.files.LastCopyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupCopyAgeTest {

    private static final Instant BEGAN = Instant.parse("2030-01-01T00:00:00Z");
    private static final Duration LIMIT = Duration.ofDays(2);

    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final BackupCopyAge age = new BackupCopyAge(meters, LIMIT);

    private static NodeReport report(String node, @Nullable Instant copiedAt) {
        return report(node, copiedAt, null);
    }

    private static NodeReport report(String node, @Nullable Instant copiedAt, @Nullable Long keepSeconds) {
        return new NodeReport(
                node,
                1,
                new NodeReport.Load(1, 0, 1, 0),
                0,
                NodeReport.Storage.OK,
                List.of(),
                List.of(),
                List.of(),
                new NodeReport.Lag(Map.of(), 0, 0),
                List.of(),
                Set.of(),
                null,
                copiedAt,
                keepSeconds,
                0,
                NodeReport.Keys.NONE);
    }

    private List<Double> series() {
        return meters.find("spg99.backup.copy.age.seconds").gauges().stream()
                .map(Gauge::value)
                .toList();
    }

    @Test
    void givenCopiesOnSomeNodes_thenTheNewestCountsAndAPlatformWithoutAnyHasNoProblem() {
        Optional<BackupCopyAge.Copy> newest = BackupCopyAge.newest(
                Stream.of(report("db1", null), report("db2", BEGAN), report("db3", BEGAN.minus(LIMIT))));

        assertEquals(Optional.empty(), age.judge(newest, BEGAN.plus(LIMIT)));
        assertEquals(List.of((double) LIMIT.toSeconds()), series());
        Fault fault = age.judge(newest, BEGAN.plus(LIMIT).plusSeconds(1)).orElseThrow();
        assertEquals("backup_copy db2", fault.kind().word() + " " + fault.node());

        assertEquals(Optional.empty(), age.judge(BackupCopyAge.newest(Stream.of(report("db1", null))), BEGAN));
        assertEquals(List.of(), series());
    }

    @Test
    void givenACopyThatAWrongClockHasDatedAhead_thenItDoesNotCountAsFresh() {
        Optional<BackupCopyAge.Copy> copy = BackupCopyAge.newest(Stream.of(report("db1", BEGAN)));

        assertEquals(Optional.empty(), age.judge(copy, BEGAN.minusSeconds(5)));
        assertEquals(List.of(0.0), series());
        Fault fault = age.judge(copy, BEGAN.minus(LIMIT)).orElseThrow();

        assertEquals(List.of(), series());
        assertEquals("backup_copy db1", fault.kind().word() + " " + fault.node());
    }

    @Test
    void givenADataDirectory_thenItKeepsTheTimeAndDamageCountsAsAnOldCopy(@TempDir Path data) throws IOException {
        assertFalse(LastCopyFile.write(data, BEGAN, LIMIT));
        assertEquals(Optional.empty(), LastCopyFile.read(data));

        Files.createDirectory(KeyPaths.pki(data));
        assertTrue(LastCopyFile.write(data, BEGAN, LIMIT));
        assertEquals("2030-01-01T00:00:00Z\n", Files.readString(data.resolve("last-backup-copy")));
        assertEquals(Optional.of(BEGAN), LastCopyFile.read(data));

        Files.writeString(data.resolve(LastCopyFile.NAME), "x");
        assertEquals(Optional.of(Instant.EPOCH), LastCopyFile.read(data));

        assertEquals(Optional.of(LIMIT), LastCopyFile.keepDeleted(data));
        Files.delete(data.resolve(LastCopyFile.NAME));
        assertEquals(Optional.empty(), LastCopyFile.keepDeleted(data), "the operator has stopped making copies");
    }

    @Test
    void givenSeveralCopies_thenDeletedDataLastsAsLongAsAnyKeepsIt() {
        Stream<NodeReport> reports =
                Stream.of(report("db1", null), report("db2", BEGAN, 0L), report("db3", BEGAN.minus(LIMIT), 60L));

        assertEquals(Optional.of(60L), BackupCopyAge.longestKeepDeletedSeconds(reports));
    }
}
