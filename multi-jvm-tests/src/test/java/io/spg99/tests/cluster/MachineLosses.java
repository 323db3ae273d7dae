package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.thread.Blocking;
import io.spg99.harness.ClusterNodeProcess;
import io.spg99.harness.MachineCluster;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.Figures;
import io.spg99.tests.ledger.Ledger;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Takes machines from a cluster while banks work on its databases, gives them back, and notes how long clients had to wait. */
final class MachineLosses {

    private static final Duration CLIENTS_PAUSE = Duration.ofMillis(25);

    private static final int DATABASES = 3;

    /** Of each fault, at least. */
    private static final Duration LASTS = Duration.ofSeconds(10);

    /** A client whose Gateway has vanished finds out by itself, and takes the other one. */
    private static final String CLIENTS_LIMITS = "&connectTimeout=3&socketTimeout=15";

    private final MachineCluster cluster;
    private final JsonNode tenant;
    private final Map<String, List<Long>> pauses = new TreeMap<>();
    private final List<Ledger> ledgers = new ArrayList<>();
    private int made;

    record Loss(int machine, MachineFault fault) {}

    /** A control node that does not reach the others any more, or nobody. */
    record Parting(int alone, boolean fromAll) {}

    /** Each machine in each way, in any order. */
    static List<List<Loss>> ofOne(Random random) {
        List<List<Loss>> losses = new ArrayList<>();
        for (int machine = 1; machine <= MachineCluster.ALL; machine++) {
            for (MachineFault fault : MachineFault.values()) {
                losses.add(List.of(new Loss(machine, fault)));
            }
        }
        Collections.shuffle(losses, random);
        return losses;
    }

    /** Two at once that have different roles. */
    static List<List<Loss>> ofTwo(Random random) {
        List<List<Loss>> losses = new ArrayList<>();
        for (List<Integer> pair :
                List.of(List.of(1, 4), List.of(2, 5), List.of(3, 7), List.of(6, 8), List.of(1, 8), List.of(4, 7))) {
            losses.add(pair.stream()
                    .map(machine -> new Loss(machine, anyFault(random)))
                    .toList());
        }
        Collections.shuffle(losses, random);
        return losses;
    }

    private static MachineFault anyFault(Random random) {
        MachineFault[] all = MachineFault.values();
        return all[random.nextInt(all.length)];
    }

    static List<Parting> partings(Random random) {
        List<Parting> partings = new ArrayList<>();
        for (int alone = 1; alone <= MachineCluster.CONTROLS; alone++) {
            partings.add(new Parting(alone, false));
            partings.add(new Parting(alone, true));
        }
        Collections.shuffle(partings, random);
        return partings;
    }

    /** @param tenant as the API shows the one whose databases these are */
    MachineLosses(MachineCluster cluster, JsonNode tenant) {
        this.cluster = cluster;
        this.tenant = tenant;
    }

    void report() {
        pauses.forEach((what, millis) ->
                Figures.report(what, millis.stream().mapToLong(Long::longValue).toArray()));
    }

    private String name() {
        return tenant.path("name").asText();
    }

    void openLedgers() throws Exception {
        for (int i = 0; i < DATABASES; i++) {
            made++;
            String database = "db" + made;
            cluster.api(1).post("/v2/tenants/" + name() + "/dbs", "{\"name\": \"" + database + "\"}");
            int first = MachineCluster.GATEWAY + i % 2;
            int second = MachineCluster.GATEWAY + (i + 1) % 2;
            Ledger ledger = new Ledger(
                            cluster.jdbcUrl(database, first, second) + CLIENTS_LIMITS,
                            tenant.path("pg_user").asText(),
                            tenant.path("pg_password").asText())
                    .thinking(CLIENTS_PAUSE);
            ledgers.add(ledger);
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(20);
        }
    }

    void closeLedgers() {
        ledgers.forEach(Ledger::close);
        ledgers.clear();
    }

    void verifyLedgers() throws Exception {
        for (Ledger ledger : ledgers) {
            ledger.stop();
            ledger.verify();
        }
    }

    private int writersMachine(int ledger, int asked) {
        return cluster.writersMachine(asked, name(), "db" + (made - DATABASES + 1 + ledger));
    }

    /** Loses machines, waits until every database goes on, and has them back. */
    void lose(List<Loss> losses) throws Exception {
        List<Integer> writers = new ArrayList<>();
        for (int i = 0; i < DATABASES; i++) {
            writers.add(writersMachine(i, 1));
        }
        ledgers.forEach(Ledger::takeLongestMillis);
        Instant begin = Instant.now();
        List<CompletableFuture<?>> thawed = new ArrayList<>();
        for (Loss loss : losses) {
            loss.fault().strike(cluster, loss.machine());
            if (loss.fault() == MachineFault.FROZEN) {
                thawed.add(Blocking.run(
                        CompletableFuture.delayedExecutor(LASTS.toMillis(), TimeUnit.MILLISECONDS), () -> {
                            loss.fault().end(cluster, loss.machine());
                            return loss;
                        }));
            }
        }
        List<CompletableFuture<Long>> waits =
                ledgers.stream().map(ledger -> millisToProgress(ledger, begin)).toList();
        waits.forEach(CompletableFuture::join);
        // There is no event to wait for: what the others do about the loss may take until then.
        TimeUnit.MILLISECONDS.sleep(
                Math.max(0, LASTS.minus(Duration.between(begin, Instant.now())).toMillis()));
        for (int i = 0; i < DATABASES; i++) {
            long pause = Math.max(waits.get(i).join(), ledgers.get(i).takeLongestMillis());
            String whose = whoseLoss(writers.get(i), losses);
            System.out.printf("%s: %s: %d ms%n", losses, whose, pause);
            pauses.computeIfAbsent(whose, key -> new ArrayList<>()).add(pause);
        }
        for (Loss loss : losses) {
            if (loss.fault() != MachineFault.FROZEN) {
                loss.fault().end(cluster, loss.machine());
            }
        }
        thawed.forEach(CompletableFuture::join);
        cluster.awaitAllReady();
        System.out.println(losses + ": all is as before after " + Duration.between(begin, Instant.now()));
    }

    private static CompletableFuture<Long> millisToProgress(Ledger ledger, Instant begin) {
        return Blocking.run(task -> Thread.ofVirtual().start(task), () -> {
            ledger.awaitProgress(5);
            return Duration.between(begin, Instant.now()).toMillis();
        });
    }

    /** Clients of a lost Gateway depend on their own limits. */
    private static String whoseLoss(int writer, List<Loss> losses) {
        if (losses.stream().anyMatch(loss -> loss.machine() >= MachineCluster.GATEWAY)) {
            return "a Gateway lost, until the next commits of any client";
        }
        return losses.stream().anyMatch(loss -> loss.machine() == writer)
                ? "writer's machine lost, until its clients' next commits"
                : "another machine lost, longest transaction of any client";
    }

    /** Until the others go on without it. */
    void part(Parting parting) throws Exception {
        int alone = parting.alone();
        int last = parting.fromAll() ? MachineCluster.ALL : MachineCluster.CONTROLS;
        Instant begin = Instant.now();
        for (int other = 1; other <= last; other++) {
            if (other != alone) {
                cluster.machines().part(alone, other);
            }
        }
        int majority = alone % MachineCluster.CONTROLS + 1;
        Duration pause;
        try {
            Awaitility.await("one side goes on without the other: " + parting)
                    .atMost(WaitLimits.HANG)
                    .pollInterval(Duration.ofMillis(200))
                    .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                    .untilAsserted(() -> assertEquals(allUpBut(alone), states(majority)));
            pause = Duration.between(begin, Instant.now());
            for (Ledger ledger : ledgers) {
                ledger.awaitProgress(5);
            }
        } finally {
            // Other tests have the same cluster.
            for (int other = 1; other <= last; other++) {
                if (other != alone) {
                    cluster.machines().unite(alone, other);
                }
            }
        }
        cluster.awaitAllReady();
        System.out.println(parting + ": " + pause + " until the others went on");
    }

    private static Map<String, String> allUpBut(int alone) {
        Map<String, String> states = new TreeMap<>();
        for (int machine = 1; machine <= MachineCluster.ALL; machine++) {
            states.put("m" + machine, machine == alone ? "down" : "up");
        }
        return states;
    }

    /** Of all nodes, as a control node sees them. */
    private Map<String, String> states(int asked) {
        // Whoever has given up its membership is started again.
        cluster.nodes().forEach(ClusterNodeProcess::isReady);
        Map<String, String> states = new TreeMap<>();
        for (JsonNode node : cluster.api(asked).get("/v2/nodes").body().path("items")) {
            states.merge(node.path("name").asText(), node.path("state").asText(), (one, other) -> one + ", " + other);
        }
        return states;
    }
}
