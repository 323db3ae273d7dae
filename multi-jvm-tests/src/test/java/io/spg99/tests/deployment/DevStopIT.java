package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.ClusterUserAction;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** SIGINT and SIGTERM end everything within 10 s, also if something hangs. A removal from the cluster does not end it. */
@Slow.Deployment
@Isolated
class DevStopIT {

    /** Two promises of the product. Timers keep them, so the speed of the machine hardly matters. */
    private static final int STOP_LIMIT_SECONDS = 10;

    private static final Duration ORPHAN_LIMIT = Duration.ofSeconds(5);

    private Path directory;
    private Path data;
    private int clusterPort;
    private DevProcess dev;

    @BeforeEach
    void start() throws IOException {
        directory = DevProcess.temporaryDirectory();
        data = directory.resolve("data");
        clusterPort = ReservedPorts.next();
        dev = DevProcess.start(data, "--cluster-port", String.valueOf(clusterPort));
    }

    @AfterEach
    void endEverything() throws IOException {
        dev.process().destroyForcibly();
        for (long pid : PostgresProcesses.workingBelow(data)) {
            ProcessSignal.KILL.send(pid);
        }
        // A copy of an image that was being made ends by itself a moment after its platform.
        Awaitility.await("everything is deleted")
                .atMost(WaitLimits.HANG)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    FileTree.delete(directory);
                    return true;
                });
    }

    private Connection use() throws Exception {
        Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS kept (id int)");
            statement.execute("INSERT INTO kept VALUES (1)");
        }
        return connection;
    }

    private static void freeze(List<Long> processes) throws IOException {
        assertFalse(processes.isEmpty());
        for (long pid : processes) {
            ProcessSignal.STOP.send(pid);
        }
    }

    /** Ctrl-C; a shell that runs us in the background may have told all its children to ignore it. */
    private int interrupt() throws Exception {
        String ignored = Files.readAllLines(Path.of("/proc/" + dev.process().pid() + "/status")).stream()
                .filter(line -> line.startsWith("SigIgn:"))
                .findFirst()
                .orElseThrow();
        boolean deaf = (Long.parseUnsignedLong(ignored.replaceAll("SigIgn:\\s+", ""), 16) & 0b10) != 0;
        if (deaf) {
            dev.process().destroy();
            return 143;
        }
        ProcessSignal.INT.send(dev.process().pid());
        return 130;
    }

    private void assertEndsInTime() throws InterruptedException {
        assertTrue(dev.process().waitFor(STOP_LIMIT_SECONDS, TimeUnit.SECONDS), "still running");
        Awaitility.await("end of every PostgreSQL process")
                .atMost(ORPHAN_LIMIT)
                .until(() -> PostgresProcesses.workingBelow(data).isEmpty());
    }

    private void assertGoesOn() throws Exception {
        dev = DevProcess.start(data);
        try (Connection connection = use();
                Statement statement = connection.createStatement()) {
            assertTrue(statement.executeQuery("SELECT FROM kept").next());
        }
    }

    @Test
    void givenAFrozenWriter_whenInterrupted_thenItEndsInOrderAndLeavesNoProcess() throws Exception {
        try (Connection connection = use()) {
            assertTrue(connection.isValid(WaitLimits.HANG_SECONDS));
            String id = dev.api().database("demo", "app").path("id").asText();
            freeze(PostgresProcesses.ofDatabase(data, id));
            int status = interrupt();
            assertEndsInTime();
            assertEquals(status, dev.process().exitValue());
        }
        assertGoesOn();
    }

    /** A cluster may remove its node after the machine has slept. */
    @Test
    void whenTheClusterRemovesTheNode_thenTheProcessStartsItAgainWithItsDataAndPorts() throws Exception {
        String id = dev.api().database("demo", "app").path("id").asText();
        try (Connection earlier = use()) {
            List<Long> earlierServer = PostgresProcesses.ofDatabase(data, id);
            assertFalse(earlierServer.isEmpty());

            downTheNode();

            Awaitility.await("the earlier server and its connection have ended")
                    .until(() -> !earlier.isValid(WaitLimits.HANG_SECONDS)
                            && Collections.disjoint(earlierServer, PostgresProcesses.ofDatabase(data, id)));
        }
        Awaitility.await("a client finds its row at the same port")
                .ignoreExceptionsInstanceOf(SQLException.class)
                .untilAsserted(() -> {
                    try (Connection connection = dev.connect()) {
                        assertEquals(1, FirstColumn.number(connection, "SELECT count(*) FROM kept"));
                    }
                });
        try (Connection connection = use()) {
            assertEquals(2, FirstColumn.number(connection, "SELECT count(*) FROM kept"));
        }
        assertEquals(id, dev.api().database("demo", "app").path("id").asText());

        dev.process().destroy();
        assertEndsInTime();
        assertEquals(143, dev.process().exitValue());
    }

    /** Sends the command that a split brain resolver would give, and returns when the node has started again. */
    private void downTheNode() throws Exception {
        Address node = new Address("pekko", "spg99", "127.0.0.1", clusterPort);
        ActorSystem sender = ActorSystem.create(
                "sender", ConfigFactory.parseString("""
                        pekko.actor.provider = remote
                        pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                        """).withFallback(ConfigFactory.defaultReference()));
        try {
            sender.actorSelection(node + "/system/cluster/core/daemon")
                    .resolveOne(WaitLimits.HANG)
                    .toCompletableFuture()
                    .get()
                    .tell(new ClusterUserAction.Down(node), ActorRef.noSender());
            Awaitility.await("the second start")
                    .until(() ->
                            Files.readString(data.resolve("logs/spg99.log")).split("dev platform is running", -1).length
                                    > 2);
        } finally {
            sender.terminate();
        }
    }

    @Test
    void givenAFrozenJournal_whenTerminated_thenItEndsAllTheSameAndLeavesNoProcess() throws Exception {
        try (Connection connection = use()) {
            assertTrue(connection.isValid(WaitLimits.HANG_SECONDS));
            freeze(PostgresProcesses.ofDatabase(data, "system"));
            dev.process().destroy();
            assertEndsInTime();
        }
        assertGoesOn();
    }
}
