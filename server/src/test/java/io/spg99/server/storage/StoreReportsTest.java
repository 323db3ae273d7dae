package io.spg99.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoreReportsTest {

    @Test
    void givenARestartedSafekeeper_thenTheStatusNamesItUntilItIsKnownToLackNothing() {
        assertEquals("sk1 is checking whether it lacks databases", notice(0, -1));
        assertEquals("sk1 is copying databases from the other Safekeepers: 5 of 10 databases left", notice(10, 5));
        assertEquals("", notice(10, 0));
    }

    private static String notice(int known, int lacking) {
        return StoreReports.notice(new StoreReport(
                "0123abcd",
                SafekeeperId.ALL.getFirst(),
                "",
                known,
                lacking,
                true,
                SafekeeperGroup.FIRST,
                Optional.empty()));
    }
}
