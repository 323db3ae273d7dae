package io.spg99.operations.health;

import static io.spg99.operations.health.HealthFixtures.clusterNode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterRoom;
import io.spg99.control.cluster.ClusterRoom.Survival;
import io.spg99.control.cluster.NodeCpu;
import io.spg99.control.cluster.NodeRoom;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The room of a cluster, and when its lack is a problem. */
class RoomFaultsTest {

    private static final long MB = 1_000_000;

    private RoomFaults faults = RoomFaults.NONE;
    private Instant now = Instant.EPOCH;

    private static ClusterNode unmeasured(String name, String state) {
        return clusterNode(name, name + ":17355", List.of("compute"), "1", state);
    }

    /** Sizes are in MB. Each node also has 50 MB of idle databases. */
    private static ClusterNode node(String name, long size, long busy, int waiting, long refused, boolean open) {
        long left = Math.max(0, size * 9 / 10 - busy);
        NodeRoom room = new NodeRoom(size * MB, (busy + 50) * MB, 50 * MB, left * MB, waiting, refused, open);
        return unmeasured(name, open ? "up" : "draining").withReport(null, room, null);
    }

    private static ClusterNode node(String name, long size, long busy) {
        return node(name, size, busy, 0, 0, true);
    }

    private static ClusterRoom room(ClusterNode... nodes) {
        return ClusterRoom.of(List.of(nodes)).orElseThrow();
    }

    /** Lets the time pass, and returns each different list of problems that was shown meanwhile. */
    private String during(int seconds, ClusterNode... nodes) {
        Set<List<String>> shown = new LinkedHashSet<>();
        for (int second = 0; second < seconds; second++) {
            now = now.plusSeconds(1);
            faults = faults.next(List.of(nodes), now);
            shown.add(faults.faults().stream().map(fault -> fault.kind().word()).toList());
        }
        return shown.stream().map(List::toString).collect(Collectors.joining(" "));
    }

    @Test
    void theClusterSurvivesIfTheBusyDatabasesOfItsLargestNodeFitOnTheOthers() {
        ClusterNode small = node("small", 1000, 300);
        assertEquals(
                new ClusterRoom(2, 0, 3000 * MB, 1800 * MB, 0, Survival.YES, "large", 0),
                room(small, node("large", 2000, 600), unmeasured("lost", "down")));
        assertEquals(
                new ClusterRoom(2, 0, 3000 * MB, 1799 * MB, 0, Survival.NO, "large", MB),
                room(small, node("large", 2000, 601)));
    }

    @Test
    void aDrainingNodeOffersNoRoomAndItsDatabasesNeedSome() {
        ClusterNode draining = node("huge", 9000, 100, 0, 0, false);
        assertEquals(
                new ClusterRoom(2, 0, 3000 * MB, 1800 * MB, 0, Survival.NO, "large", 100 * MB),
                room(node("small", 1000, 300), node("large", 2000, 600), draining));
        assertEquals(
                Survival.SINGLE_NODE, room(node("small", 1000, 300), draining).survivesLargestNode());
        assertEquals(new ClusterRoom(0, 0, 0, 0, 0, Survival.UNKNOWN, null, 0), room(draining));
        assertEquals("[]", during(100, draining));
    }

    @Test
    void aSingleNodeIsNoProblem() {
        assertEquals("[]", during(100, node("db1", 1000, 800)));
    }

    @Test
    void aNodeThatIsStartingMakesTheAnswerUnknownAndRaisesNoProblem() {
        ClusterNode[] nodes = {node("db1", 1000, 900), node("db2", 1000, 900), unmeasured("db3", "up")};
        assertEquals(new ClusterRoom(3, 1, 2000 * MB, 0, 0, Survival.UNKNOWN, null, 0), room(nodes));
        assertEquals("[]", during(100, nodes));
        assertEquals(Optional.empty(), ClusterRoom.of(List.of(unmeasured("db3", "up"))));
    }

    @Test
    void burstsOfWakesRaiseNoProblem() {
        for (int burst = 0; burst < 10; burst++) {
            assertEquals("[]", during(20, node("db1", 1000, 900, 5, 0, true), node("db2", 1000, 900)));
            assertEquals("[]", during(1, node("db1", 1000, 200), node("db2", 1000, 200)));
        }
    }

    @Test
    void aLastingLackIsAProblemUntilItHasBeenAbsentForAMinute() {
        ClusterNode[] tight = {node("db1", 1000, 850), node("db2", 1000, 800)};
        ClusterNode[] roomy = {node("db1", 1000, 200), node("db2", 1000, 200)};
        String both = "[cluster_nearly_full, no_room_for_failover]";
        assertEquals("[]", during(30, tight));
        assertEquals(both, during(1, tight));
        assertTrue(faults.faults().getLast().message().startsWith("if db1 were lost"));
        assertEquals(both, during(50, roomy));
        assertEquals(both, during(1, tight));
        assertEquals(both, during(59, roomy));
        assertEquals("[]", during(1, roomy));
    }

    @Test
    void onlyANewRefusalMakesTheClusterFullAtOnce() {
        assertEquals("[]", during(5, node("db1", 1000, 200, 0, 7, true)));
        assertEquals("[cluster_full]", during(60, node("db1", 1000, 900, 0, 8, true)));
        assertEquals("[cluster_nearly_full]", during(1, node("db1", 1000, 900, 0, 8, true)));
        // The node has restarted.
        assertEquals("[cluster_nearly_full] []", during(60, node("db1", 1000, 0)));
    }

    private static ClusterNode loaded(String name, double load, boolean open) {
        ClusterNode node = node(name, 1000, 100, 0, 0, open);
        return node.withReport(null, node.room(), new NodeCpu(4, load, load >= 0.85));
    }

    @Test
    void aShortageOfCpuTimeIsAProblemAfterFiveMinutes_unlessANodeCouldTakeADatabase() {
        ClusterNode busy = loaded("db1", 1.4, true);
        assertEquals("[]", during(400, busy, loaded("db2", 0.5, true)));
        assertEquals("[]", during(400, busy, node("of an earlier release", 1000, 100)));
        assertEquals("[]", during(400, loaded("db1", 0.82, true)));

        ClusterNode[] full = {busy, loaded("db2", 0.82, true), loaded("drained", 0, false)};
        assertEquals("[]", during(300, full));
        assertEquals("[cpu_shortage]", during(1, full));
        assertEquals("[cpu_shortage] []", during(60, busy, loaded("added", 0, true)));
    }

    @Test
    void wakesThatKeepWaitingMakeTheClusterFull() {
        assertEquals("[] [cluster_full]", during(31, node("db1", 1000, 900, 3, 0, true)));
    }
}
