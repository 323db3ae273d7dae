package io.spg99.operations.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.TimelineBase;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the report of a recovery says a database needs and loses. */
class RecoveryOutlookTest {

    private static StoredDatabase database(String image, int group, PreflightFact... replication) {
        TimelineId timeline = new TimelineId("0".repeat(32)).in(new SafekeeperGroup(group));
        Base base = new Base(image, new TimelineBase(timeline, 1, 1 << 24, Lsn.parse("0/1000028"), new byte[1]));
        return new StoredDatabase(
                Optional.of(base), List.of(timeline), Lsn.ZERO, false, List.of(), List.of(), List.of(replication));
    }

    @Test
    void givenTheFirstGroupAndABuildOfThisMachine_thenNothingIsNeeded() {
        assertEquals(RecoveryOutlook.CLEAR, RecoveryOutlook.of(database("image-of-17-lz4", 1), Set.of("17-lz4")));
    }

    @Test
    void givenAFurtherGroupAMissingBuildAndASlot_thenEachIsNamed() {
        RecoveryOutlook outlook =
                RecoveryOutlook.of(database("image-of-17-lz4", 2, new PreflightFact.Slot("feed")), Set.of("bundled"));

        assertEquals(2, outlook.needs().size());
        assertTrue(outlook.needs().getFirst().contains("build 17-lz4"), outlook::toString);
        assertTrue(outlook.needs().getLast().contains("spg99 groups recover 2"), outlook::toString);
        assertEquals(List.of("feed"), outlook.losses().stream().map(Loss::name).toList());
    }
}
