package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.client.HttpProbe;
import io.spg99.harness.client.Metrics;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.RoleClients;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Restarts and freezes machines under a ledger on four databases. The clients use the Gateways of the other machines.
 * The limits of their pauses are checked only with {@code -Plong}, because CI checks no speed.
 */
final class PlannedWork {

    private static final List<String> DATABASES = List.of("north", "east", "south", "west");
    private static final Duration RESTART_PAUSE = Duration.ofMillis(1500);
    private static final Duration FREEZE = Duration.ofSeconds(10);
    private static final Duration FREEZE_PAUSE = Duration.ofSeconds(5);

    /** Few enough that the database does not change its size, which would move it before the drain does. */
    private static final int ROLE_CLIENTS_AT_ONCE = 5;

    /** What a client is told whose transaction was on a lost writer. */
    private static final Set<String> WRITER_LOST = Set.of("57P01", "08007");

    private final ThreeMachines cluster;
    private final List<Ledger> ledgers = new ArrayList<>();

    PlannedWork(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    /**
     * Outside {@code -Plong} only the first machine restarts. It has the system database and the shard coordinator. One
     * database also has pooled clients of five other roles than the owner.
     */
    void restartEachMachine() throws Exception {
        Upgrade upgrade = new Upgrade(cluster, Optional.empty());
        List<Duration> pauses = new ArrayList<>();
        for (int machine : ThreeMachines.ALL.subList(0, Rounds.of(1, ThreeMachines.ALL.size()))) {
            try {
                startLedgers(machine);
                String database = DATABASES.get(Math.max(0, writers(machine).indexOf(machine)));
                try (RoleClients roles = roleClients(database, others(machine).getFirst(), 2)) {
                    roles.connect();
                    ledgers.forEach(Ledger::takeLongestGap);
                    roles.checkDuring(() -> restart(upgrade, machine));
                }
                pauses.add(longestPause("restart of db" + machine));
                verifyLedgers(Set.of());
            } finally {
                closeLedgers();
            }
        }
        requireAtMost(RESTART_PAUSE, pauses);
    }

    private void restart(Upgrade upgrade, int machine) throws Exception {
        CompletableFuture<Boolean> notice = CompletableFuture.supplyAsync(() -> acceptsWhenNotReady(machine));
        upgrade.stop(machine);
        assertTrue(notice.join(), "the Gateway closed before the node reported not ready");
        awaitProgress();
        assertFalse(writers(machine).contains(machine));
        upgrade.installAndStart(machine);
        cluster.awaitAllReady();
        awaitProgress();
    }

    private boolean acceptsWhenNotReady(int machine) {
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> !cluster.isReady(machine));
        try (Socket gateway = new Socket(InetAddress.getByName(cluster.address(machine)), 6432)) {
            return gateway.isConnected();
        } catch (IOException closed) {
            return false;
        }
    }

    /**
     * Drains the machine with the most databases, and checks that some return to it once they sleep. One of them also
     * has 500 clients of five roles.
     */
    void drainAndUndrain() throws Exception {
        int machine;
        try {
            startLedgers(ThreeMachines.ALL.getLast());
            List<Integer> before = writers(ThreeMachines.ALL.getLast());
            machine = Collections.max(before, Comparator.comparingInt(one -> Collections.frequency(before, one)));
            try (RoleClients roles = roleClients(
                    DATABASES.get(before.indexOf(machine)), others(machine).getFirst(), 100)) {
                roles.connect();
                roles.checkDuring(() -> drain(machine, Collections.frequency(before, machine)));
            }
            verifyLedgers(Set.of());
        } finally {
            closeLedgers();
        }
        cluster.type(1, "spg99 nodes undrain " + ThreeMachines.name(machine));
        List<String> all = Stream.concat(DATABASES.stream(), Stream.of("shop")).toList();
        all.forEach(database -> cluster.api(1).stop(ThreeMachines.TENANT, database));
        Awaitility.await("a sleeping database has moved to db" + machine)
                .atMost(WaitLimits.HANG)
                .until(() -> all.stream().anyMatch(database -> cluster.writersMachine(1, database) == machine));
    }

    private void drain(int machine, int databases) throws Exception {
        long handoffs = completedHandoffs();
        ledgers.forEach(Ledger::takeLongestGap);
        cluster.type(1, "spg99 nodes drain " + ThreeMachines.name(machine));
        awaitProgress();
        assertFalse(writers(machine).contains(machine));
        Awaitility.await("each database has moved by a handoff")
                .atMost(WaitLimits.HANG)
                .until(() -> completedHandoffs() >= handoffs + databases);
        requireAtMost(RESTART_PAUSE, List.of(longestPause("drain of db" + machine)));
    }

    private RoleClients roleClients(String database, int gateway, int clientsOfARole) {
        return new RoleClients(
                cluster.jdbcUrl(database, gateway),
                cluster.dsn().json().path("user").asText(),
                cluster.dsn().json().path("password").asText(),
                ROLE_CLIENTS_AT_ONCE,
                clientsOfARole);
    }

    private long completedHandoffs() throws IOException {
        long sum = 0;
        for (int machine : ThreeMachines.ALL) {
            sum += (long) new Metrics(HttpProbe.text(cluster.statusPort(machine, "/metrics")))
                    .sum("spg99_handoffs_total", "outcome=completed");
        }
        return sum;
    }

    /** The first machine to freeze has the system database. */
    void freezeMachines() throws Exception {
        List<Duration> pauses = new ArrayList<>();
        int first = cluster.systemDatabasesMachine();
        for (int round = 0; round < Rounds.of(1, ThreeMachines.ALL.size()); round++) {
            int machine = (first - 1 + round) % ThreeMachines.ALL.size() + 1;
            try {
                startLedgers(machine);
                cluster.freeze(machine);
                Instant thaw = Instant.now().plus(FREEZE);
                try {
                    awaitProgress();
                    for (int other : others(machine)) {
                        Awaitility.await("the API of db" + other + " has the database on a machine that runs")
                                .atMost(WaitLimits.HANG)
                                .until(() -> cluster.writersMachine(other, DATABASES.getFirst()) != machine);
                    }
                    Awaitility.await()
                            .atMost(WaitLimits.HANG)
                            .until(() -> Instant.now().isAfter(thaw));
                } finally {
                    cluster.thaw(machine);
                }
                cluster.awaitWords(machine, "The cluster has removed this node");
                cluster.awaitAllReady();
                awaitProgress();
                pauses.add(longestPause("freeze of db" + machine));
                verifyLedgers(WRITER_LOST);
            } finally {
                closeLedgers();
            }
        }
        requireAtMost(FREEZE_PAUSE, pauses);
    }

    private void startLedgers(int avoided) throws Exception {
        List<Integer> gateways = others(avoided);
        for (String database : DATABASES) {
            if (cluster.api(1)
                            .get("/v2/tenants/" + ThreeMachines.TENANT + "/dbs/" + database)
                            .status()
                    == 404) {
                cluster.createDatabase(database);
            }
            Ledger ledger = cluster.ledger(database, gateways.get(ledgers.size() % gateways.size()));
            ledgers.add(ledger);
            ledger.createTable();
            ledger.start(2);
        }
        awaitProgress();
        ledgers.forEach(Ledger::takeLongestGap);
        System.out.println("before db" + avoided + " goes, the writers are on the machines " + writers(avoided));
    }

    private static List<Integer> others(int machine) {
        return ThreeMachines.ALL.stream().filter(other -> other != machine).toList();
    }

    private List<Integer> writers(int avoided) {
        return DATABASES.stream()
                .map(database -> cluster.writersMachine(others(avoided).getFirst(), database))
                .toList();
    }

    private void awaitProgress() throws InterruptedException {
        for (Ledger ledger : ledgers) {
            ledger.awaitProgress(20);
        }
    }

    private Duration longestPause(String cause) {
        List<Duration> pauses = ledgers.stream().map(Ledger::takeLongestGap).toList();
        System.out.println("longest pauses in ms, " + cause + ": "
                + pauses.stream().map(Duration::toMillis).toList());
        return Collections.max(pauses);
    }

    private static void requireAtMost(Duration limit, List<Duration> pauses) {
        if (Rounds.all()) {
            assertTrue(Collections.max(pauses).compareTo(limit) <= 0, pauses::toString);
        }
    }

    private void verifyLedgers(Set<String> allowedErrors) throws InterruptedException, SQLException {
        for (Ledger ledger : ledgers) {
            ledger.stop();
            Map<String, Integer> unexpected = new TreeMap<>(ledger.failures());
            unexpected.keySet().removeAll(allowedErrors);
            assertEquals(Map.of(), unexpected);
            ledger.verify();
            ledger.dropTable();
        }
    }

    private void closeLedgers() {
        ledgers.forEach(Ledger::close);
        ledgers.clear();
    }
}
