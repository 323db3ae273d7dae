package io.spg99.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PgWalDirectoryTest {

    private static final int SEGMENT = 1 << 20;

    @Test
    void givenSeveralGenerations_thenAStandbyFindsTheWalOfEachUnderItsOwnNames(@TempDir Path directory)
            throws IOException {
        WalHistory history = WalHistory.of(1, at(0, 0))
                .append(2, at(5, 100))
                .append(3, at(5, 200))
                .append(5, at(6, 300))
                .append(6, at(6, 400))
                .append(7, at(7, 0));
        Files.writeString(segment(directory, 3, 5), "five");
        Files.writeString(segment(directory, 6, 6), "six");
        PgWalDirectory wal = new PgWalDirectory(directory, 1, SEGMENT, history, at(5, 0), at(7, 0));
        wal.announceHistory(2);

        wal.addEarlierGenerations(2);

        assertEquals("five", Files.readString(segment(directory, 2, 5)));
        assertEquals("six", Files.readString(segment(directory, 3, 6)));
        assertEquals("six", Files.readString(segment(directory, 5, 6)));
        assertFalse(Files.exists(segment(directory, 1, 5)));
        assertEquals(
                WalFiles.history(history.upTo(at(6, 400))),
                Files.readString(directory.resolve(WalFiles.historyName(5))));
        assertEquals("", Files.readString(directory.resolve(WalFiles.historyName(4))));
    }

    @Test
    void givenGenerationsBeforeTheFirstSegment_thenPostgresGetsNoLineForThem(@TempDir Path directory)
            throws IOException {
        WalHistory history = WalHistory.of(1, at(0, 0))
                .append(2, at(1, 8))
                .append(3, at(4, 8))
                .append(9, at(5, 8));

        new PgWalDirectory(directory, 1, SEGMENT, history, at(5, 0), at(6, 0)).writeHistory();

        assertEquals(history.fromGeneration(3), PgWalDirectory.readHistory(directory, 9));
    }

    private static Lsn at(long segment, int offset) {
        return new Lsn(segment * SEGMENT + offset);
    }

    private static Path segment(Path directory, int generation, long segment) {
        return directory.resolve(WalFiles.segmentName(generation, segment, SEGMENT));
    }
}
