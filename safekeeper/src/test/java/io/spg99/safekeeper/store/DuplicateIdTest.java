package io.spg99.safekeeper.store;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DuplicateIdTest {

    @Test
    void givenARunningHolderOfTheId_whenAnotherStoreClaimsIt_thenBothMachinesAreNamed(@TempDir Path directory)
            throws IOException {
        SafekeeperId id = SafekeeperId.ALL.getFirst();
        MemberIdClaim claim = MemberIdClaim.open(directory, SafekeeperGroup.FIRST, id, false, false, 0);
        long now = MemberIdClaim.SILENCE.toNanos();
        claim.locate(claim.store(), "db2:17355");
        claim.locate("0000aaaa", "db1:17355");
        claim.hear("0000aaaa", Seats.NONE.with(new Seats.Holder(id, 1, "0000aaaa", true)), false, now);

        String why = ((MemberIdClaim.Standing.Waiting) claim.look(now)).why();

        assertTrue(why.contains("running on db1:17355, and this one is on db2:17355"), why);
        assertTrue(why.contains("safekeeper.id"), why);
    }
}
