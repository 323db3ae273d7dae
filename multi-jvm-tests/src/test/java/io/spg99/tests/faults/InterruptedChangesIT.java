package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertAll;

import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.tests.faults.support.DeletedTenant;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.InterruptedCopyAndDrop;
import io.spg99.tests.faults.support.InterruptedRename;
import io.spg99.tests.faults.support.SharedPlatform;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The platform is killed while databases are deleted, renamed, copied and dropped. The changes share one restart. */
@Slow.Faults
@Ci
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class InterruptedChangesIT {

    private final FaultPlatform platform;

    InterruptedChangesIT(FaultPlatform platform) {
        this.platform = platform;
    }

    @Test
    void givenADeletionARenameACopyAndADrop_whenThePlatformIsKilled_thenEachChangeIsWhole() throws Exception {
        InterruptedRename rename = InterruptedRename.prepare(platform);
        InterruptedCopyAndDrop statements = new InterruptedCopyAndDrop(platform);
        statements.prepare();
        try (DeletedTenant deleted = new DeletedTenant(platform)) {
            deleted.deleteUnderLoad();
            rename.commit();

            restartDuring(statements);

            assertAll(
                    rename::assertOnlyTheNewNameExistsAndTheEarlierHistoryIsUsable,
                    statements::assertEachDatabaseIsWholeOrGone,
                    deleted::assertEverythingComesBackAndAPurgeLeavesNothing);
        }
        // Only the statements meet the kill at another moment in each round.
        for (int round = 1; round < Rounds.of(1, 10); round++) {
            statements.prepare();
            restartDuring(statements);
            statements.assertEachDatabaseIsWholeOrGone();
        }
    }

    private void restartDuring(InterruptedCopyAndDrop statements) throws Exception {
        statements.begin();
        platform.killDev();
        statements.awaitEndOfSessions();
        platform.startDev();
    }
}
