package io.spg99.lifecycle.database;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoredArchiveTest {

    private static final Lsn END = new Lsn(5000);
    private static final Instant COMMIT = Instant.parse("2030-01-01T00:00:00Z");
    private static final Instant ARCHIVED = COMMIT.plusSeconds(60);
    private static final Instant JOURNAL = COMMIT.plusSeconds(3600);

    private static Instant reached(boolean complete, Lsn stored, Instant lastCommit, int recovery) {
        return new StoredArchive(END, ARCHIVED, complete, 0)
                .reachedBy(stored, Optional.of(lastCommit), JOURNAL, recovery);
    }

    @Test
    void givenASleepingDatabase_thenItIsAsCurrentAsTheJournalOnlyIfTheStoreHasAllItsWal() {
        assertEquals(JOURNAL, reached(true, END, COMMIT, 0));
        assertEquals(COMMIT, reached(true, END.plus(-1), COMMIT, 0));
    }

    @Test
    void givenAWriter_thenOnlyItsLastCommitOrItsRecordedArchiveCounts() {
        assertEquals(ARCHIVED, reached(false, END, COMMIT, 0));
        assertEquals(ARCHIVED.plusSeconds(1), reached(false, END.plus(1), ARCHIVED.plusSeconds(1), 0));
    }

    @Test
    void givenAWriterFromBeforeARecovery_thenItCountsAsAsleep() {
        assertEquals(JOURNAL, reached(false, END, COMMIT, 1));
    }
}
