package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.catalog.sql.Queries;
import io.spg99.harness.Standbys;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.Program;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FailureDiagnosis;
import io.spg99.tests.faults.support.Figures;
import io.spg99.tests.ledger.Ledger;
import java.io.Closeable;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Freezes the disk of a writer, or cuts its links, while its machine stays alive. Each Gateway has a client that keeps its
 * connection and has no time limit.
 */
final class StuckWriters implements AutoCloseable {

    /** Each new database of one cluster needs another name. */
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    private static final int FROZEN = 2;

    /** The databases are spread over three machines, so nearly all runs need only a few attempts. */
    private static final int MOST_ATTEMPTS = 60;

    /** @param ledgers by the machine of their Gateway */
    private record Bank(String name, boolean standby, Map<Integer, Ledger> ledgers) {

        Ledger at(int gateway) {
            return Objects.requireNonNull(ledgers.get(gateway));
        }
    }

    private final ThreeMachines cluster;
    private final List<Bank> banks = new ArrayList<>();

    StuckWriters(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    /** One database on the disk has a standby, and one has none. */
    void freezeDisk() throws Exception {
        FreezableDisk disk = FreezableDisk.install(cluster, FROZEN);
        open(createOn(FROZEN), true);
        open(createOn(FROZEN), false);
        for (Bank bank : banks) {
            assertEquals(FROZEN, cluster.writersMachine(1, bank.name()));
        }
        Closeable frozen = disk.freeze();
        try (frozen) {
            for (Bank bank : banks) {
                awaitCommits(bank);
                diagnosis(1, bank).awaitReplacement();
                eventually("the next writer is on another machine")
                        .until(() -> cluster.writersMachine(1, bank.name()) != FROZEN);
                awaitTakeover(bank);
            }
            eventually("health names the disk").untilAsserted(() -> {
                ApiClient.Answer health = cluster.api(1).get("/v2/health");
                assertTrue(
                        health.body()
                                .path("problems")
                                .valueStream()
                                .anyMatch(
                                        problem -> problem.path("kind").asText().equals("disk")
                                                && problem.path("node").asText().equals(ThreeMachines.name(FROZEN))),
                        health::toString);
            });
        }
        verify("a frozen disk");
    }

    void cut(CutLink link, boolean standby) throws Exception {
        assumeTrue(Program.find("iptables").isPresent(), "iptables is not installed");
        Bank bank = open(create(), standby);
        int writer = cluster.writersMachine(1, bank.name());
        int other = writer % ThreeMachines.ALL.size() + 1;
        int third = other % ThreeMachines.ALL.size() + 1;
        String port;
        try (Connection connection = connect(bank.name(), writer)) {
            port = Queries.one(connection, "SHOW port", Queries.TEXT);
        }
        try {
            link.cut(cluster, writer, port, other);
            if (link == CutLink.PORT_FROM_BOTH_MACHINES) {
                awaitCommits(bank);
                diagnosis(third, bank).awaitReplacement();
                awaitTakeover(bank);
            } else {
                Instant noticed = Instant.now().plus(FailureDiagnosis.BEYOND_DETECTION);
                eventually("the fault has lasted").until(() -> Instant.now().isAfter(noticed));
                awaitLargeCommit(bank, third);
                for (int gateway : ThreeMachines.ALL) {
                    if (link.mayStop(gateway, writer, other)) {
                        awaitCommitsOrCause(link, bank, gateway, third);
                    } else {
                        bank.at(gateway).awaitProgress(10);
                    }
                }
            }
            if (link == CutLink.LARGE_PACKETS) {
                eventually("the writer's machine alone is missing")
                        .untilAsserted(() -> assertEquals(Set.of(ThreeMachines.name(writer)), missingNodes(third)));
            }
            if (link == CutLink.PAGESERVER) {
                assertFalse(diagnosis(third, bank).showsReplacement(), diagnosis(third, bank)::describe);
            }
        } finally {
            CutLink.healAll(cluster);
        }
        verify(link.toString());
    }

    /** If the cluster has removed the Gateway's whole node, the database itself has no problem. */
    private void awaitCommitsOrCause(CutLink link, Bank bank, int gateway, int asked) {
        Ledger ledger = bank.at(gateway);
        int goal = ledger.acknowledged() + 10;
        String machine = ThreeMachines.name(gateway);
        FailureDiagnosis diagnosis = diagnosis(asked, bank);
        eventually("the clients of " + machine + " commit, or the cause is shown")
                .untilAsserted(() -> {
                    boolean isShown = diagnosis.names("the Gateway at " + cluster.address(gateway))
                            || (link != CutLink.PORT_FROM_ONE_MACHINE
                                    && missingNodes(asked).contains(machine));
                    assertTrue(isShown || ledger.acknowledged() >= goal, diagnosis::describe);
                });
        System.out.println("[figures] " + link + ", Gateway " + machine + ": " + diagnosis.describe());
    }

    private Set<String> missingNodes(int asked) {
        return cluster.api(asked)
                .get("/v2/health")
                .body()
                .path("problems")
                .valueStream()
                .filter(problem -> problem.path("kind").asText().equals("member"))
                .map(problem -> problem.path("node").asText())
                .collect(Collectors.toSet());
    }

    /** The transfers of the ledger fit into small packets. */
    private void awaitLargeCommit(Bank bank, int gateway) {
        eventually("a new client commits much WAL")
                .ignoreExceptionsInstanceOf(SQLException.class)
                .untilAsserted(() -> {
                    try (Connection connection = connect(bank.name(), gateway)) {
                        AgentStatements.execute(connection, "INSERT INTO visit SELECT generate_series(1, 1000)");
                    }
                });
    }

    private void awaitTakeover(Bank bank) {
        if (bank.standby()) {
            eventually("the takeover").until(() -> standbys(bank.name()).takeovers() == 1);
        }
    }

    private static void awaitCommits(Bank bank) throws InterruptedException {
        for (Ledger ledger : bank.ledgers().values()) {
            ledger.awaitProgress(10);
        }
    }

    private void verify(String fault) throws SQLException, InterruptedException {
        cluster.awaitHealth();
        for (Bank bank : banks) {
            awaitCommits(bank);
            for (Map.Entry<Integer, Ledger> entry : bank.ledgers().entrySet()) {
                Ledger ledger = entry.getValue();
                ledger.stop();
                ledger.verify();
                Figures.report(
                        "longest pause %s a standby at the Gateway of db%d, %s, errors %s"
                                .formatted(
                                        bank.standby() ? "with" : "without", entry.getKey(), fault, ledger.failures()),
                        ledger.takeLongestGap().toMillis());
            }
        }
        eventually("no problem is left")
                .untilAsserted(() -> assertEquals(List.of(), FailureDiagnosis.problems(cluster.api(1))));
    }

    private String create() {
        String name = "stuck" + NUMBERS.incrementAndGet();
        cluster.createDatabase(name);
        return name;
    }

    private String createOn(int machine) {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            String name = create();
            if (cluster.writersMachine(1, name) == machine) {
                return name;
            }
            cluster.purge(name);
        }
        throw new AssertionError("no new database was placed on " + ThreeMachines.name(machine));
    }

    /** Each Gateway's ledger has a schema of its own. */
    private Bank open(String name, boolean standby) throws SQLException, InterruptedException {
        Bank bank = new Bank(name, standby, new TreeMap<>());
        banks.add(bank);
        ApiClient.Answer changed = cluster.api(1)
                .call(
                        "PATCH",
                        "/v2/tenants/" + ThreeMachines.TENANT + "/dbs/" + name,
                        "{\"autoscale\":false,\"standby\":" + standby + "}");
        assertEquals(200, changed.status(), changed::toString);
        try (Connection connection = connect(name, 1)) {
            AgentStatements.execute(connection, "CREATE TABLE visit (n int)");
            for (int gateway : ThreeMachines.ALL) {
                AgentStatements.execute(connection, "CREATE SCHEMA g" + gateway);
                Ledger ledger = cluster.ledger(name, gateway)
                        .at(cluster.jdbcUrl(name, gateway) + "&socketTimeout=0&currentSchema=g" + gateway)
                        .thinking(Duration.ofMillis(100));
                bank.ledgers().put(gateway, ledger);
                ledger.createTable();
                ledger.start(1);
            }
        }
        awaitCommits(bank);
        if (standby) {
            var view = standbys(name).awaitFollowing();
            assertNotEquals(view.path("worker_id"), view.path("standby_node"));
        }
        bank.ledgers().values().forEach(Ledger::takeLongestGap);
        return bank;
    }

    private Connection connect(String database, int gateway) throws SQLException {
        return DriverManager.getConnection(
                cluster.jdbcUrl(database, gateway) + "&socketTimeout=45",
                cluster.dsn().json().path("user").asText(),
                cluster.dsn().json().path("password").asText());
    }

    private Standbys standbys(String database) {
        return new Standbys(cluster.api(1), ThreeMachines.TENANT, database, WaitLimits.HANG);
    }

    private FailureDiagnosis diagnosis(int asked, Bank bank) {
        return new FailureDiagnosis(cluster.api(asked), ThreeMachines.TENANT, bank.name());
    }

    private static ConditionFactory eventually(String what) {
        return Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500));
    }

    @Override
    public void close() {
        for (Bank bank : banks) {
            bank.ledgers().values().forEach(Ledger::close);
            cluster.purge(bank.name());
        }
    }
}
