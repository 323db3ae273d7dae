package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.testrules.Ci;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.tests.cluster.ThreeMachines.FailureDetector;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * An operator's work on the three machines of the manual. Starts of nodes are expensive, so all steps use one cluster.
 * Each step but the last leaves it healthy, and each can run alone.
 *
 * <p>The machines share the processors, and a JVM that starts can delay the heartbeats of the others. Without
 * {@code -Plong}, the first steps therefore allow a longer pause. The power failure and the frozen machine prove
 * guarantees, so they always have the shipped failure detector.
 */
@Slow.Cluster
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ThreeMachinesIT {

    private ThreeMachines cluster;

    @BeforeAll
    void setUp() throws Exception {
        cluster = ThreeMachines.setUp(Rounds.all() ? FailureDetector.SHIPPED : FailureDetector.PATIENT);
    }

    @BeforeEach
    void awaitHealth() {
        cluster.awaitHealth();
    }

    @AfterAll
    void end() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void whenTheManualsCommandsAreTyped_thenEachMachineServesTheDatabase() throws Exception {
        for (int machine : ThreeMachines.ALL) {
            assertEquals("42", cluster.dsn().query(cluster.address(machine), "SELECT 42"));
        }
        Files.writeString(cluster.home(3).resolve("key"), cluster.key());
        cluster.type(
                3,
                "spg99 login %s --ca %s --key-file key --name db2".formatted(cluster.apiUrl(2), cluster.authority()));
        assertTrue(cluster.type(3, "spg99 --profile db2 db list").contains("shop"));
        cluster.type(3, "spg99 logout db2");
        assumeTrue(cluster.hasBucket(), "minio is not installed, so the machines share a directory");
    }

    @Test
    @Order(2)
    void whenEachMachineIsRestartedByTheStepsOfAnUpgrade_thenClientsOfTheOtherGatewaysGetNoError() throws Exception {
        new PlannedWork(cluster).restartEachMachine();
    }

    @Test
    @Order(3)
    void whenAMachineIsDrained_thenItsDatabasesMoveByHandoffAndSpreadAgainAfterwards() throws Exception {
        new PlannedWork(cluster).drainAndUndrain();
    }

    @Test
    @Order(4)
    @Ci
    void whenAMachineGetsThePreviousReleaseAndThenThisOneAgain_thenItsClientsReconnectAndNoTransactionFails()
            throws Exception {
        new MixedReleases(cluster).goBackAndForth();
    }

    @Test
    @LongRunning
    @Order(4)
    void whenTheClusterIsUpgradedFromThePreviousRelease_thenNothingIsLost() throws Exception {
        Upgrade.backAndForth(cluster);
    }

    @Test
    @LongRunning
    @Order(5)
    void whenTheClusterGetsASecondGroup_thenNothingIsLost() throws Exception {
        new SecondGroup(cluster).addUseAndRemove();
    }

    @Test
    @Order(6)
    void whenAWritersDiskIsFrozen_thenAWriterOnAnotherMachineCommits() throws Exception {
        try (StuckWriters writers = new StuckWriters(cluster)) {
            writers.freezeDisk();
        }
    }

    @Test
    @Order(6)
    void whenAWritersPortIsCutFromBothOtherMachines_thenItsStandbyTakesOver() throws Exception {
        try (StuckWriters writers = new StuckWriters(cluster)) {
            writers.cut(CutLink.PORT_FROM_BOTH_MACHINES, true);
        }
    }

    @ParameterizedTest
    @EnumSource(CutLink.class)
    @LongRunning
    @Order(6)
    void whenALinkOfAWriterIsCut_thenCommitsContinueOrTheCauseIsShown(CutLink link) throws Exception {
        for (boolean standby : Rounds.all() ? List.of(false, true) : List.of(false)) {
            try (StuckWriters writers = new StuckWriters(cluster)) {
                writers.cut(link, standby);
            }
        }
    }

    @Test
    @Order(7)
    @Ci
    void whenAPageserverIsFrozenAndCutOff_thenNoQueryFailsAndEveryPageIsRight() throws Exception {
        new PageserverOutage(cluster).survive();
    }

    @Test
    @Order(7)
    void whenSixFaultsComeAndGo_thenHealthTheConsoleAndAlertsNameEachWithItsMachine() throws Exception {
        new SixFaults(cluster).causeAndEnd();
    }

    @Test
    @Order(8)
    void whenOneMachineAloneHasABuild_thenNoNewDatabaseGetsItAndItsDrainSaysWhyItCannotFinish() throws Exception {
        new UnevenBuilds(cluster).createAndDrain();
    }

    @Test
    @Order(9)
    void whenAMachineIsReplaced_thenNothingIsLostAndItsCertificateStopsWorking() throws Exception {
        new MachineReplacement(cluster).replace();
    }

    @Test
    @Order(10)
    void whenTheCaAndTheMasterKeyAreRotated_thenNoTransactionFails() throws Exception {
        new RotationOfKeys(cluster).rotate();
    }

    @Test
    @Order(11)
    void whenAllMachinesLosePower_thenTwoServeAllDatabasesAndARevokedKeyStaysRevoked() throws Exception {
        cluster.configureShippedFailureDetector();
        new PowerFailure(cluster).survive();
    }

    @Test
    @Order(12)
    @Ci
    void whenTheSystemDatabasesMachineFreezes_thenClientsOfTheOtherGatewaysCommitAgain() throws Exception {
        cluster.runWithShippedFailureDetector();
        new PlannedWork(cluster).freezeMachines();
    }

    @Test
    @Order(13)
    void whenTheWritersMachineIsLost_thenTheStandbyTakesOver() throws Exception {
        LostWritersMachine.takeOver(cluster);
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void whenAllDisksAreLost_thenTheManualsCommandsRecoverTheClusterFromTheBucket() throws Exception {
        new LossOfAllDisks(cluster).recover();
    }
}
