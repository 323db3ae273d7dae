package io.spg99.server.registry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.capacity.Room;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.control.cluster.ClusterNodes.Change;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterNodes.NoSuchNode;
import io.spg99.control.cluster.NodeCpu;
import io.spg99.control.cluster.NodeRoom;
import io.spg99.server.member.Presence.Facts;
import io.spg99.server.member.Presence.Stage;
import io.spg99.server.member.SeenMember;
import io.spg99.server.registry.NodeTable.Load;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The records of the nodes, their file, and the table that is made of them. */
class NodeRecordsTest {

    private static final String FORMAT_1 = """
            {"format":1,"nodes":{"db1":{"presence":{"uid":1,"began":10,"revision":0,"stage":"UP","since":10,\
            "facts":{"address":"host1:17355","roles":["compute","gateway"],"version":"1.0","drainable":true,\
            "gatewayPort":7001}},"drained":true,"drainChanged":20}}}""";

    private static final SeenMember DB1 = member("db1", 1, Stage.UP);
    private static final SeenMember DB2 = member("db2", 2, Stage.UP);
    private static final NodeRecords BOTH = NodeRecords.EMPTY.seen(DB1, 10).seen(DB2, 10);

    private static SeenMember member(String name, int uid, Stage stage) {
        Facts facts = new Facts("host" + uid + ":17355", List.of("compute", "gateway"), "1.0", true, 7000 + uid, "");
        return new SeenMember(name, true, uid, facts, stage, true, 0);
    }

    private static NodeTable table(NodeRecords records, SeenMember... members) {
        return new NodeTable(records, List.of(members), Map.of(), true);
    }

    private static String shown(NodeTable table) {
        return table.nodes().stream()
                .map(node ->
                        node.name() + " " + node.state() + " " + node.since().toEpochMilli())
                .toList()
                .toString();
    }

    private static void assertRefused(String words, NodeTable table, String name, Change change) {
        String obstacle = table.obstacle(name, change).toString();
        assertTrue(obstacle.contains(words), obstacle);
    }

    @Test
    void aLostNodeIsDownAndOneThatLeftIsStopped() {
        SeenMember gone = member("db2", 2, Stage.DOWN);
        assertEquals("[db1 up 10, db2 down 30]", shown(table(BOTH.seen(gone, 30), DB1)));
        NodeRecords left = BOTH.seen(member("db2", 2, Stage.LEAVING), 20).seen(gone, 30);
        assertEquals("[db1 up 10, db2 stopped 30]", shown(table(left, DB1)));
    }

    @Test
    void aNodeThatReturnsAtAnotherAddressIsTheSameNode() {
        SeenMember back = member("db2", 3, Stage.UP);
        NodeRecords records = BOTH.seen(back, 40).seen(member("db2", 2, Stage.DOWN), 50);
        NodeTable table = table(records, DB1, DB2.withReachable(false, 30), back);
        assertEquals("[db1 up 10, db2 up 40]", shown(table));
        assertEquals(List.of("host1:7001", "host3:7003"), table.gateways(6432));
    }

    @Test
    void aControlNodeThatWasOffChangesNeitherTimesNorRemovals() {
        NodeRecords lost = BOTH.seen(member("db2", 2, Stage.DOWN), 30);
        NodeRecords late = BOTH.corrected("db2", List.of(DB1), 90).merge(NodeRecords.EMPTY.seen(DB1, 90));
        assertEquals("[db1 up 10, db2 down 30]", shown(table(late.merge(lost), DB1)));
        NodeRecords removed = late.merge(lost.removed("db2", 40));
        assertEquals("[db1 up 10]", shown(table(removed, DB1)));
        assertEquals(Set.of("host2:17355"), removed.removedAddresses());
    }

    @Test
    void aRunningMemberThatAnotherNodeGaveUpIsCorrected() {
        NodeRecords wrong = BOTH.seen(member("db2", 2, Stage.DOWN), 30);
        assertEquals(Set.of("db2"), wrong.contradicting(List.of(DB1, DB2)));
        NodeRecords merged = wrong.corrected("db2", List.of(DB1, DB2), 40).merge(wrong);
        assertEquals(Set.of(), merged.contradicting(List.of(DB1, DB2)));
    }

    @Test
    void aMemberWithoutANameIsListedOnlyWhileItRuns() {
        SeenMember part = new SeenMember("127.0.0.1", false, 3, DB2.facts(), Stage.UP, true, 5);
        assertEquals(BOTH, BOTH.seen(part, 20));
        assertEquals("[127.0.0.1 up 5]", shown(table(NodeRecords.EMPTY, part)));
    }

    @Test
    void aNodeIsDrainingUntilItReportsThatItIsEmpty() {
        NodeRecords drained = BOTH.withDrained("db2", true, 20);
        List<SeenMember> members = List.of(DB1, DB2);
        assertEquals("[db1 up 10, db2 draining 20]", shown(table(drained, DB1, DB2)));
        assertEquals(
                "[db1 up 10, db2 drained 25]",
                shown(new NodeTable(drained, members, Map.of(2L, new Load(0, false, 25, null, null, 0, null)), true)));
        assertEquals("[db1 up 10, db2 up 21]", shown(table(drained.withDrained("db2", false, 5), DB1, DB2)));
    }

    @Test
    void aNodeShowsItsRoomWhileItIsReachable() {
        Map<Long, Load> loads =
                Map.of(2L, new Load(3, true, 0, null, new Room(1000, 500, 100, 2), 7, new CpuLoad(3, 4, 3, 1, true)));
        List<ClusterNode> nodes = new NodeTable(BOTH, List.of(DB1, DB2), loads, true).nodes();
        assertNull(nodes.getFirst().room());
        assertEquals(new NodeCpu(3, 1.33, true), nodes.getLast().cpu());
        assertEquals(
                new NodeRoom(1000, 500, 100, 500, 2, 7, true), nodes.getLast().room());

        NodeTable drained = new NodeTable(BOTH.withDrained("db2", true, 20), List.of(DB1, DB2), loads, true);
        assertEquals(
                new NodeRoom(1000, 500, 100, 500, 2, 7, false),
                drained.nodes().getLast().room());
        NodeTable lost = new NodeTable(BOTH, List.of(DB1, DB2.withReachable(false, 20)), loads, true);
        assertNull(lost.nodes().getLast().room());
        assertNull(lost.nodes().getLast().cpu());
    }

    @Test
    void aChangeThatWouldDoHarmIsRefused() {
        String last = "no other compute node";
        assertEquals(Optional.empty(), table(BOTH, DB1, DB2).obstacle("db1", Change.DRAIN));
        assertRefused(last, table(BOTH, DB1), "db1", Change.DRAIN);
        assertRefused(last, table(BOTH, DB1, DB2.withReachable(false, 20)), "db1", Change.DRAIN);
        assertRefused(last, table(BOTH.withDrained("db2", true, 20), DB1, DB2), "db1", Change.DRAIN);
        NodeTable unfit =
                new NodeTable(BOTH, List.of(DB1, DB2), Map.of(2L, new Load(0, false, 0, null, null, 0, null)), true);
        assertRefused(last, unfit, "db1", Change.DRAIN);

        Facts earlier = new Facts("host3:17355", List.of("gateway"), "0.9", false, 0, "");
        NodeTable mixed = table(BOTH, DB1, DB2, new SeenMember("db3", true, 3, earlier, Stage.UP, true, 0));
        assertEquals("host3:6432", mixed.gateways(6432).getLast());

        assertRefused("stop it first", table(BOTH, DB1, DB2), "db2", Change.REMOVE);
        assertRefused("not in a cluster", new NodeTable(BOTH, List.of(DB1), Map.of(), false), "db2", Change.REMOVE);
        assertEquals(Optional.of(new NoSuchNode()), table(BOTH, DB1).obstacle("db9", Change.REMOVE));
    }

    @Test
    void twoCopiesAreEqualAfterOneExchange() {
        Random random = Seed.random();
        NodeRecords[] copies = {BOTH, BOTH, BOTH};
        List<Stage> stages = List.of(Stage.JOINING, Stage.UP, Stage.LEAVING, Stage.DOWN);
        for (int step = 0; step < 2000; step++) {
            int i = random.nextInt(copies.length);
            long now = (long) step + random.nextInt(50);
            int uid = random.nextInt(6);
            SeenMember member = member("db" + uid % 2, uid, stages.get(random.nextInt(stages.size())));
            NodeRecords one = copies[i];
            NodeRecords other = copies[random.nextInt(copies.length)];
            NodeRecords merged = one.merge(other);
            assertEquals(merged, other.merge(one));
            assertEquals(merged, other.merge(merged));
            copies[i] = switch (random.nextInt(5)) {
                case 0 -> one.seen(member, now);
                case 1 -> one.corrected(member.name(), List.of(member), now);
                case 2 -> one.withDrained(member.name(), random.nextBoolean(), now);
                case 3 -> one.removed(member.name(), now);
                default -> merged;
            };
        }
    }

    @Test
    void theFileKeepsItsFormat_andADamagedOneCountsAsEmpty(@TempDir Path directory) throws IOException {
        NodeRecordsFile file = new NodeRecordsFile(directory);
        Path path = directory.resolve(NodeRecordsFile.NAME);
        NodeRecords records = NodeRecords.EMPTY.seen(DB1, 10).withDrained("db1", true, 20);
        file.write(records);
        assertEquals(FORMAT_1, Files.readString(path));
        assertEquals(records, file.read());
        for (String damaged :
                List.of("", "null", "{}", FORMAT_1.substring(0, 90), FORMAT_1.replace("t\":1,", "t\":2,"))) {
            Files.writeString(path, damaged);
            assertEquals(NodeRecords.EMPTY, file.read(), damaged);
        }
    }

    @Test
    void aZoneIsStoredAndListed_alsoIfAnEarlierReleasePassesTheEntryOnWithoutIt(@TempDir Path directory)
            throws IOException {
        Facts plain = DB1.facts();
        Facts facts = new Facts(plain.address(), plain.roles(), plain.version(), true, plain.gatewayPort(), "eu-1a");
        NodeRecords zoned =
                NodeRecords.EMPTY.seen(new SeenMember("db1", true, DB1.uid(), facts, Stage.UP, true, 0), 10);
        NodeRecords passedOn = NodeRecords.EMPTY.seen(DB1, 10);
        NodeRecordsFile file = new NodeRecordsFile(directory);

        file.write(passedOn.merge(zoned));

        assertEquals(zoned, file.read());
        assertEquals(zoned, zoned.merge(passedOn));
        assertEquals("eu-1a", table(zoned, DB2).node("db1").orElseThrow().zone());
        assertNull(table(zoned, DB2).node("db2").orElseThrow().zone());
    }
}
