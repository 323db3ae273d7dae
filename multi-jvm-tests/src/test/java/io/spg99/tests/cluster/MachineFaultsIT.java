package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.Machines;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.tests.cluster.MachineLosses.Loss;
import io.spg99.tests.cluster.MachineLosses.Parting;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Each machine in turn is lost in each way, then two at once, then the network between control nodes. Without
 * {@code -Plong}, only one fault of each kind is caused. {@code -Dspg99.seed=N} selects other faults and another order.
 */
@LongRunning
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Isolated
@Slow.Cluster
class MachineFaultsIT {

    private final Random random = Seed.random();
    private Optional<MachineCluster> cluster = Optional.empty();
    private MachineLosses losses;

    @BeforeAll
    void start() throws IOException {
        assumeTrue(Machines.allowed(), "needs root, for network namespaces");
        MachineCluster started = MachineCluster.start(DevProcess.temporaryDirectory(), MachineCluster.PATIENT);
        cluster = Optional.of(started);
        // On a slow machine, nodes that have just started can still miss each other's heartbeats.
        HealthyCluster.await(
                started::awaitAllReady, List.of(started.api(1), started.api(2), started.api(3)), MachineCluster.ALL);
        JsonNode tenant =
                started.api(1).post("/v2/tenants", "{\"name\": \"bank\"}").body();
        losses = new MachineLosses(started, tenant);
    }

    @AfterAll
    void stop() throws IOException {
        if (cluster.isPresent()) {
            losses.report();
            cluster.get().close();
        }
    }

    @BeforeEach
    void openLedgers() throws Exception {
        losses.openLedgers();
    }

    @AfterEach
    void closeLedgers() {
        losses.closeLedgers();
    }

    private static <T> List<T> some(List<T> faults) {
        return faults.subList(0, Rounds.of(1, faults.size()));
    }

    @Test
    void whenAnyOneMachineIsLostAndReturns_thenNothingIsLost() throws Exception {
        for (List<Loss> loss : some(MachineLosses.ofOne(random))) {
            losses.lose(loss);
        }
        losses.verifyLedgers();
    }

    @Test
    void whenTwoMachinesOfDifferentRolesAreLost_thenNothingIsLost() throws Exception {
        for (List<Loss> pair : some(MachineLosses.ofTwo(random))) {
            losses.lose(pair);
        }
        losses.verifyLedgers();
    }

    /** The others reach one control node, or two, or all of them. */
    @Test
    void whenOneControlNodeIsPartedFromTheOthers_thenOneSideGoesOnAndNothingIsLost() throws Exception {
        for (Parting parting : some(MachineLosses.partings(random))) {
            losses.part(parting);
        }
        losses.verifyLedgers();
    }
}
