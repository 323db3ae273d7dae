package io.spg99.tests.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.NodeLogs;
import io.spg99.tests.process.ReservedPorts;
import io.spg99.tests.process.SafekeeperProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Safekeepers are lost for good, one after the other, and empty ones at other addresses replace them. */
@Slow
@Isolated
class ReplacedSafekeepersIT {

    private static final List<String> ALL = List.of("sk1", "sk2", "sk3");

    /** Other tests may want the processors. */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final List<SafekeeperProcess> started = new ArrayList<>();
    private Path directory;
    private Path data;
    private Path elsewhere;
    private int clusterPort;
    private final List<Process> programs = new ArrayList<>();

    @BeforeEach
    void makeDirectories() throws IOException {
        directory = DevProcess.temporaryDirectory();
        data = directory.resolve("data");
        elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        Files.createSymbolicLink(elsewhere.resolve("pki"), data.resolve("pki"));
        clusterPort = ReservedPorts.next();
    }

    @AfterEach
    void endEverything() throws IOException {
        programs.forEach(program -> program.destroyForcibly().onExit().join());
        started.forEach(SafekeeperProcess::close);
        NodeLogs.keep(directory, "dev", data);
        for (String id : ALL) {
            NodeLogs.keep(directory, id, SafekeeperProcess.directory(data, id));
            NodeLogs.keep(directory, "new-" + id, SafekeeperProcess.directory(elsewhere, id));
        }
        FileTree.delete(directory);
    }

    private SafekeeperProcess start(Path root, String id, String host) throws IOException {
        SafekeeperProcess safekeeper = SafekeeperProcess.start(
                root,
                id,
                clusterPort,
                new SafekeeperProcess.Special(List.of(), Map.of(), List.of(), List.of("--host", host)));
        started.add(safekeeper);
        return safekeeper;
    }

    private DevProcess startEverything() throws IOException {
        Process program =
                DevProcess.launch(data, "--safekeepers", "external", "--cluster-port", String.valueOf(clusterPort));
        programs.add(program);
        Awaitility.await("certificate authority")
                .atMost(PATIENCE)
                .until(() -> Files.exists(data.resolve("pki").resolve("ca.crt")));
        for (String id : ALL) {
            start(data, id, "127.0.0.1");
        }
        for (String id : ALL) {
            Path log = SafekeeperProcess.directory(data, id).resolve("logs").resolve("spg99.log");
            Awaitility.await(id + " is a member")
                    .atMost(PATIENCE)
                    .until(() -> Files.exists(log) && Files.readString(log).contains("is a member as"));
        }
        return DevProcess.ready(program, data);
    }

    private static void await(DevProcess dev, String what, Predicate<String> wanted) {
        Awaitility.await(what)
                .atMost(PATIENCE)
                .until(() -> wanted.test(dev.api().safekeepers()));
    }

    private static Ledger ledger(DevProcess dev, String database) throws Exception {
        Ledger ledger = new Ledger(dev.jdbcUrl(database), dev.user(), dev.password());
        ledger.createTable();
        ledger.start(2);
        ledger.awaitProgress(30);
        return ledger;
    }

    @Test
    void givenDatabasesThatSleep_whenEachSafekeeperIsReplacedInTurn_thenAllWakeWithWhatTheyHad() throws Exception {
        try (DevProcess dev = startEverything()) {
            List<Ledger> asleep = new ArrayList<>();
            for (String database : List.of("asleep1", "asleep2", "awake")) {
                dev.api().post("/v2/tenants/demo/dbs", "{\"name\": \"" + database + "\"}");
            }
            for (String database : List.of("asleep1", "asleep2")) {
                Ledger ledger = ledger(dev, database);
                ledger.stop();
                asleep.add(ledger);
                dev.api().stop("demo", database);
            }
            Ledger awake = ledger(dev, "awake");
            await(dev, "nothing to be filled", "3 of 3 Safekeepers reachable"::equals);

            for (String id : ALL) {
                int number = ALL.indexOf(id);
                started.get(number).kill();
                start(elsewhere, id, "127.0.0." + (number + 2));
                await(dev, id + " says that it is new", detail -> detail.contains(id));
                await(dev, id + " has everything", "3 of 3 Safekeepers reachable"::equals);
                awake.awaitProgress(20);
            }
            assertTrue(
                    dev.api().text("/metrics").contains("spg99_safekeeper_lacking_databases{safekeeper=\"sk3\"} 0.0"),
                    "what is lacking is a metric");

            start(data, "sk1", "127.0.0.1");
            await(dev, "the former sk1 has no vote", detail -> detail.contains("sk1 waits: it was replaced by sk1-2-"));
            for (Ledger ledger : asleep) {
                ledger.verify();
            }
            awake.awaitProgress(20);
            awake.stop();
            awake.verify();
        }
    }
}
