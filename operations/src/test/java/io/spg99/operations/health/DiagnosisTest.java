package io.spg99.operations.health;

import static io.spg99.operations.health.HealthFixtures.clusterNode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.control.cluster.ClusterFigures.SafekeeperFigures;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.control.cluster.Health.Problem;
import io.spg99.operations.health.Diagnosis.Received;
import io.spg99.operations.health.NodeReport.Storage;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test begins with three healthy machines that have all roles: db1 with sk1, and so on. */
class DiagnosisTest {

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final long LAG_LIMIT = 256L << 20;
    private static final List<String> ROLES = List.of("compute", "control", "gateway", "pageserver", "safekeeper");

    private final Map<String, ClusterNode> nodes = new TreeMap<>();
    private final Map<String, Received> reports = new TreeMap<>();
    private final Map<String, String> safekeepers = new HashMap<>();
    private final Set<String> pageservers = new HashSet<>();
    private final Set<String> outdated = new HashSet<>();
    private final List<StoreReport> stores = new ArrayList<>();
    private final List<SafekeeperGroup> groups = new ArrayList<>(List.of(SafekeeperGroup.FIRST));
    private Map<String, String> homes = Map.of();

    @BeforeEach
    void startAll() {
        for (int i = 1; i <= 3; i++) {
            list(i, "up", false);
            report(i, "sk" + i, Storage.OK, 0, NOW);
            safekeepers.put("sk" + i, address(i));
            pageservers.add(address(i));
        }
    }

    private static String address(int machine) {
        return "10.0.0." + machine + ":17355";
    }

    private void list(int machine, String state, boolean drained) {
        String name = "db" + machine;
        nodes.put(
                name,
                new ClusterNode(name, address(machine), ROLES, "1", state, NOW, drained, null, null, null, null, null));
    }

    private void report(int machine, String safekeeper, Storage storage, long lagOfSk3, Instant at) {
        NodeReport report = new NodeReport(
                "db" + machine,
                machine,
                new NodeReport.Load(2, 0.5, 100, 50),
                0,
                storage,
                List.of(),
                List.of(),
                List.of(safekeeper),
                new NodeReport.Lag(Map.of("sk3", lagOfSk3), machine, machine),
                List.of(),
                Set.of(),
                null,
                null,
                null,
                0,
                NodeReport.Keys.NONE);
        reports.put(report.name(), new Received(report, at));
    }

    private void lose(int machine, String state, boolean drained) {
        list(machine, state, drained);
        reports.remove("db" + machine);
        safekeepers.remove("sk" + machine);
        pageservers.remove(address(machine));
    }

    private Diagnosis diagnose() {
        ClusterView view = new ClusterView(
                List.copyOf(nodes.values()), Set.of(), safekeepers, stores, pageservers, outdated, groups);
        Diagnosis diagnosis = new Diagnosis(view, List.copyOf(reports.values()), homes, LAG_LIMIT, NOW);
        homes = diagnosis.homes();
        return diagnosis;
    }

    private void assertFaults(String... expected) {
        assertEquals(
                List.of(expected),
                diagnose().faults().stream()
                        .map(fault -> fault.kind().word() + " " + fault.node())
                        .toList());
    }

    @Test
    void givenASecondGroupWithOneSafekeeperLeft_thenOnlyItsCommitsWait() {
        groups.add(new SafekeeperGroup(2));
        safekeepers.put("g2-sk1", address(1));

        List<Fault> faults = diagnose().faults();

        assertEquals(
                List.of(
                        "Safekeeper g2-sk2 is unreachable, so commits in group 2 wait",
                        "Safekeeper g2-sk3 is unreachable, so commits in group 2 wait"),
                faults.stream().map(Fault::message).toList());
        assertTrue(faults.getFirst().fix().endsWith("'spg99 groups recover 2'"), faults::toString);
        assertEquals(
                new SafekeeperFigures("g2-sk1", "db1", true, 0L, 2),
                diagnose().figures().safekeepers().get(3));
    }

    @Test
    void givenDrainedNodesAndNodesWithoutReports_thenNothingIsWrong() {
        list(2, "drained", true);
        reports.remove("db3");
        assertFaults();
        assertEquals(2, diagnose().figures().snapshotLagBytes());
    }

    @ParameterizedTest
    @ValueSource(strings = {"unreachable", "down", "stopped"})
    void givenALostMachine_whenThisNodeNeverSawIt_thenEachOfItsPartsIsStillNamed(String state) {
        lose(2, state, false);
        assertFaults("member db2", "safekeeper db2", "pageserver db2");
        assertEquals(
                new SafekeeperFigures("sk2", "db2", false, null, SafekeeperGroup.FIRST.number()),
                diagnose().figures().safekeepers().get(1));

        startAll();
        assertFaults();
    }

    @Test
    void givenTwoLostMachines_thenTheirSafekeepersAreRememberedUntilTheyAreRemoved() {
        diagnose();
        lose(2, "down", true);
        lose(3, "down", true);
        assertFaults("safekeeper db2", "safekeeper db3");
        assertTrue(diagnose().faults().getFirst().message().endsWith("commits wait"));

        nodes.remove("db3");
        assertFaults("safekeeper db2", "safekeeper null");
    }

    @Test
    void givenMembersWhosePageserversHaveEnded_thenEachIsNamedAndSoIsTheLackOfAny() {
        pageservers.remove(address(1));
        assertFaults("pageserver db1");

        pageservers.clear();
        nodes.replaceAll((name, node) -> clusterNode(name, node.address(), List.of("safekeeper"), "1", "up"));
        assertFaults("pageserver null");
    }

    @Test
    void givenAnOutdatedPageserver_thenItIsNamedAndDoesNotCountAsWorking() {
        outdated.add(address(1));
        assertFaults("pageserver db1");
        assertEquals(
                "the Pageserver on db1 has an older version that would delete shared data, so the other Pageservers do its work",
                diagnose().faults().getFirst().message());

        pageservers.retainAll(outdated);
        assertFaults("pageserver db2", "pageserver db3", "pageserver db1");
        assertTrue(
                diagnose().faults().stream().allMatch(fault -> fault.message().endsWith("no WAL is archived")));
    }

    @Test
    void givenASafekeeperThatIsReachable_whenItLagsOrIsRefilled_thenItIsAFault() {
        report(1, "sk1", Storage.OK, LAG_LIMIT, NOW);
        assertFaults();

        report(1, "sk1", Storage.OK, LAG_LIMIT + 1, NOW);
        stores.add(new StoreReport(
                "0000000a", new SafekeeperId("sk2"), "", 9, 4, false, SafekeeperGroup.FIRST, Optional.empty()));
        assertFaults("safekeeper db2", "safekeeper db3");
        assertEquals(
                "Safekeeper sk2 on db2 is copying databases from the other Safekeepers: 4 of 9 databases left",
                diagnose().faults().getFirst().message());
    }

    @Test
    void givenADuplicateSafekeeperId_thenTheNodeThatWaitsIsNamed() {
        list(4, "up", false);
        pageservers.add(address(4));
        report(4, "sk1", Storage.OK, 0, NOW);
        stores.add(new StoreReport(
                "0000000b",
                new SafekeeperId("sk1"),
                "another one runs",
                0,
                -1,
                false,
                SafekeeperGroup.FIRST,
                Optional.empty()));
        assertFaults("safekeeper db4");
    }

    @Test
    void givenANodeThatStopsReporting_thenItIsAFaultAndItsReportProvesNothing() {
        report(1, "sk1", Storage.UNREADABLE, 0, NOW);
        report(2, "sk2", Storage.UNREADABLE, 0, NOW);
        assertTrue(diagnose().objectStorageWorksSomewhere());

        report(3, "sk3", Storage.OK, Long.MAX_VALUE, NOW.minus(Diagnosis.SILENCE));
        assertFaults("member db3");
        assertFalse(diagnose().objectStorageWorksSomewhere());
    }

    @Test
    void givenFaults_whenTimePasses_thenBriefOnesAreHiddenAndTheOthersKeepTheirBeginning() {
        Fault member = new Fault(Kind.MEMBER, "db1", "", "down", "start it");
        Fault disk = new Fault(Kind.DISK, "db2", "data", "9 MiB are free", "free some");
        ProblemHistory first = ProblemHistory.EMPTY.next(List.of(disk, member), NOW);
        assertEquals(
                List.of(new Problem(Kind.DISK, "db2", "9 MiB are free", "free some", NOW, null)), first.problems());

        Instant later = NOW.plus(ProblemHistory.GRACE);
        ProblemHistory second =
                first.next(List.of(new Fault(Kind.DISK, "db2", "data", "1 MiB is free", "free some"), member), later);
        assertEquals(
                List.of(
                        new Problem(Kind.MEMBER, "db1", "down", "start it", NOW, null),
                        new Problem(Kind.DISK, "db2", "1 MiB is free", "free some", NOW, null)),
                second.problems());
        assertEquals(
                List.of(),
                second.next(List.of(), later).next(List.of(member), later).problems());
    }

    @Test
    void givenAReportOfAWrongClock_thenItsNodeHasAFaultThatTheReportDoesNotCarry() {
        NodeReport report = new NodeReport(
                "db2",
                2,
                new NodeReport.Load(2, 0.5, 100, 50),
                0,
                Storage.OK,
                List.of(),
                List.of(),
                List.of("sk2"),
                new NodeReport.Lag(Map.of(), 0, 0),
                List.of(),
                Set.of(),
                null,
                null,
                null,
                -90,
                NodeReport.Keys.NONE);
        reports.put("db2", new Received(report, NOW));

        assertFaults("clock db2");
        assertEquals(
                "the clock of db2 is 90 s behind the cluster's time",
                diagnose().faults().getFirst().message());
    }
}
