package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.Machines;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.Standbys;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Loses the machines of a database with a standby, under a ledger. Its clients would notice a lost commit, and one that
 * the old writer acknowledges after its machine has returned. Without {@code -Plong}, each test causes one kind of fault.
 */
@LongRunning
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Isolated
@Slow.Cluster
class StandbyFaultsIT {

    private static final String TENANT = "bank";

    /** A takeover by a frozen standby lasts this long, so that a test can lose a machine in it. */
    private static final String SETTINGS = MachineCluster.PATIENT + "spg99.lifecycle.handoff.takeover-stall = 30s";

    private @Nullable MachineCluster started;
    private JsonNode tenant;
    private int made;

    private String database;
    private Ledger ledger;

    /** The database as it was when the test began. Its writer is then on the machine of its actor. */
    private JsonNode first;

    @BeforeAll
    void start() throws IOException {
        assumeTrue(Machines.allowed(), "needs root, for network namespaces");
        started = MachineCluster.start(DevProcess.temporaryDirectory(), SETTINGS);
        awaitHealthyCluster();
        tenant = cluster()
                .api(1)
                .post("/v2/tenants", "{\"name\": \"" + TENANT + "\"}")
                .body();
    }

    @AfterAll
    void stop() throws IOException {
        if (started != null) {
            started.close();
        }
    }

    @BeforeEach
    void openLedger() throws Exception {
        database = "db" + ++made;
        cluster()
                .api(1)
                .post("/v2/tenants/" + TENANT + "/dbs", "{\"name\": \"%s\", \"standby\": true}".formatted(database));
        ledger = new Ledger(
                        cluster().jdbcUrl(database, MachineCluster.GATEWAY) + "&connectTimeout=3&socketTimeout=15",
                        tenant.path("pg_user").asText(),
                        tenant.path("pg_password").asText())
                .thinking(Duration.ofMillis(25));
        ledger.createTable();
        ledger.start(2);
        ledger.awaitProgress(20);
        first = standbys(1).awaitFollowing();
        assertNotEquals(writer(first), standby(first));
    }

    @AfterEach
    void closeLedger() {
        ledger.close();
        cluster().api(1).delete("/v2/tenants/" + TENANT + "/dbs/" + database + "?force=true&purge=true");
    }

    static List<MachineFault> faults() {
        List<MachineFault> faults = new ArrayList<>(List.of(MachineFault.values()));
        Collections.shuffle(faults, Seed.random());
        return faults.subList(0, Rounds.of(1, faults.size()));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void whenTheWritersMachineIsLost_thenTheStandbyTakesOver(MachineFault fault) throws Exception {
        lose(writer(first), fault, () -> awaitTakeovers(1, standby(first)));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void whenTheStandbysMachineIsLost_thenTheWriterGoesOnAndGetsAnother(MachineFault fault) throws Exception {
        lose(standby(first), fault, () -> {
            JsonNode after = cluster()
                    .api(writer(first))
                    .awaitDatabase(
                            TENANT,
                            database,
                            WaitLimits.HANG,
                            view -> view.path("standby_state").asText().equals("following")
                                    && standby(view) != standby(first));
            assertEquals(first.path("generation"), after.path("generation"));
            assertEquals(Map.of(), ledger.failures());
        });
    }

    /** The cluster would not survive two of its three control nodes, so the writer loses only its server. */
    @ParameterizedTest
    @MethodSource("faults")
    void whenBothAreLost_thenAnOrdinaryStartFollows(MachineFault fault) throws Exception {
        lose(standby(first), fault, () -> {
            killWriter(first);
            awaitNextWriter(writer(first));
            assertEquals(0, standbys(writer(first)).takeovers());
        });
    }

    @ParameterizedTest
    @MethodSource("faults")
    void givenAWriterApartFromItsActor_whenTheActorsMachineIsLost_thenTheStandbyTakesOver(MachineFault fault)
            throws Exception {
        JsonNode second = separateWriterFromActor();

        lose(writer(first), fault, () -> awaitTakeovers(2, standby(second)));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void givenAWriterApartFromItsActor_whenTheWritersMachineIsLost_thenTheStandbyTakesOver(MachineFault fault)
            throws Exception {
        JsonNode second = separateWriterFromActor();

        lose(writer(second), fault, () -> awaitTakeovers(2, standby(second)));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void givenATakeover_whenTheStandbysMachineIsLost_thenAnOrdinaryStartFollows(MachineFault fault) throws Exception {
        List<Long> frozen = beginTakeoverByFrozenStandby();
        try {
            lose(standby(first), fault, () -> awaitNextWriter(writer(first)));
        } finally {
            send(ProcessSignal.CONT, frozen);
        }
    }

    /** The next actor either finishes the takeover or starts a writer, depending on how far the first one has come. */
    @ParameterizedTest
    @MethodSource("faults")
    void givenATakeover_whenTheActorsMachineIsLost_thenTheNextActorGetsAWriter(MachineFault fault) throws Exception {
        List<Long> frozen = beginTakeoverByFrozenStandby();

        lose(writer(first), fault, () -> {
            send(ProcessSignal.CONT, frozen);
            awaitNextWriter(standby(first));
        });
    }

    private interface Meanwhile {
        void run() throws Exception;
    }

    /** Checks the ledger after the machine has returned. */
    private void lose(int machine, MachineFault fault, Meanwhile meanwhile) throws Exception {
        fault.strike(cluster(), machine);
        try {
            meanwhile.run();
            ledger.awaitProgress(20);
        } finally {
            fault.end(cluster(), machine);
            awaitHealthyCluster();
        }
        ledger.awaitProgress(100);
        ledger.stop();
        ledger.verify();
    }

    private void awaitHealthyCluster() {
        HealthyCluster.await(
                cluster()::awaitAllReady,
                List.of(cluster().api(1), cluster().api(2), cluster().api(3)),
                MachineCluster.ALL);
    }

    /** Returns the database when its actor, its writer and its standby are on three machines. */
    private JsonNode separateWriterFromActor() throws IOException {
        killWriter(first);
        assertEquals(standby(first), writer(awaitNextWriter(1)));
        // A machine that has just returned may offer itself only after the standby has started on the actor's.
        return cluster()
                .api(1)
                .awaitDatabase(
                        TENANT,
                        database,
                        WaitLimits.HANG,
                        view -> view.path("standby_state").asText().equals("following")
                                && standby(view) != writer(first));
    }

    /** Returns the standby's processes. */
    private List<Long> beginTakeoverByFrozenStandby() throws IOException {
        List<Long> frozen = PostgresProcesses.ofDatabase(
                cluster().data(standby(first)), first.path("id").asText());
        send(ProcessSignal.STOP, frozen);
        killWriter(first);
        Awaitility.await("the takeover has begun")
                .atMost(WaitLimits.HANG)
                .until(() -> !cluster()
                        .api(writer(first))
                        .database(TENANT, database)
                        .path("standby_state")
                        .asText()
                        .equals("following"));
        return frozen;
    }

    private void killWriter(JsonNode view) throws IOException {
        ProcessSignal.KILL.send(PostgresProcesses.postmaster(
                cluster().data(writer(view)), view.path("id").asText()));
    }

    private JsonNode awaitNextWriter(int asked) {
        return standbys(asked).awaitFollowingAfter(first.path("generation").asLong());
    }

    private void awaitTakeovers(int count, int standby) {
        Awaitility.await("the takeover")
                .atMost(WaitLimits.HANG)
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> standbys(standby).takeovers() == count
                        && cluster().writersMachine(standby, TENANT, database) == standby);
    }

    private static void send(ProcessSignal signal, List<Long> processes) throws IOException {
        for (long pid : processes) {
            signal.send(pid);
        }
    }

    private static int writer(JsonNode view) {
        return Integer.parseInt(view.path("worker_id").asText().substring(1));
    }

    private static int standby(JsonNode view) {
        return Integer.parseInt(view.path("standby_node").asText().substring(1));
    }

    private Standbys standbys(int asked) {
        return new Standbys(cluster().api(asked), TENANT, database, WaitLimits.HANG);
    }

    private MachineCluster cluster() {
        return Objects.requireNonNull(started);
    }
}
