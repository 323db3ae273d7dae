package io.spg99.client.command.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commands that know the machines of a cluster: {@code nodes}, and {@code dsn --all-gateways}. */
class NodeCommandsTest {

    private FakeApiServer platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private void list(String state, boolean drained, int databases) {
        list(state, drained, databases, Json.NULL);
    }

    private void list(String state, boolean drained, int databases, Json obstacle) {
        Json node = Json.object()
                .with("name", "db3")
                .with("address", "db3.internal:17355")
                .with(
                        "roles",
                        Json.list(Stream.of("compute", "control", "safekeeper")
                                .map(Json::of)
                                .toList()))
                .with("state", state)
                .with("drained", drained)
                .with("drain_obstacle", obstacle)
                .with("databases", databases);
        Json items = Json.object().with("items", Json.list(List.of(node)));
        platform.answers.put("/v2/nodes", new Api.Answer(200, items.line()));
        platform.answers.put("/v2/nodes/db3", new Api.Answer(200, "{\"warnings\": [\"It has the master key.\"]}"));
        platform.answers.put("/v2/nodes/db3/drain", new Api.Answer(202, node.line()));
    }

    @Test
    void aDrainEndsWhenTheNodeIsDrained() {
        list("up", false, 2);
        platform.afterChange = () -> list("drained", true, 0);
        Outcome outcome = platform.run("nodes", "drain", "db3");
        assertEquals(0, outcome.exitCode(), outcome.toString());
        assertEquals("db3 is drained.\n", outcome.err());
        assertEquals(List.of("POST /v2/nodes/db3/drain"), platform.changes);
    }

    @Test
    void aDrainShowsWhatIsLeftUntilItsTimeLimit() {
        list("draining", true, 2);
        Outcome outcome = platform.run("nodes", "drain", "db3", "--timeout", "1s");
        assertEquals(5, outcome.exitCode(), outcome.toString());
        assertTrue(outcome.err().startsWith("db3 is draining: 2 databases left.\nspg99: db3 is still"), outcome.err());
    }

    @Test
    void aDrainThatCannotFinishFailsWithTheCause() {
        list("draining", true, 1, Json.of("a build is missing"));
        Outcome outcome = platform.run("nodes", "drain", "db3", "--timeout", "1s");
        assertEquals(1, outcome.exitCode(), outcome.toString());
        assertTrue(outcome.err().contains("cannot finish, because a build is missing"), outcome.err());
        assertTrue(platform.run("nodes").out().contains("a build is missing"));
    }

    @Test
    void aRemovalNeedsAStoppedNodeAndConfirmation_andSaysWhatIsLeftToDo() {
        list("up", false, 0);
        assertTrue(platform.run("nodes", "remove", "db3", "--yes").err().contains("db3 is up: stop it first"));
        list("down", false, 0);
        assertEquals(Failure.WRONG_CALL, platform.run("nodes", "remove", "db3").exitCode());
        assertEquals(List.of(), platform.changes);

        String said = platform.run("nodes", "remove", "db3", "--yes").err();
        assertEquals(List.of("DELETE /v2/nodes/db3"), platform.changes);
        for (String step : List.of("db3.internal:17355 from cluster.seeds", "master key", "safekeeper.id")) {
            assertTrue(said.contains(step), said);
        }
    }

    @Test
    void aMachineThatIsNotListedIsRemovedIfThePlatformKnowsIt() {
        list("up", false, 0);
        assertEquals(Failure.WRONG_CALL, platform.run("nodes", "remove", "db4").exitCode());
        assertEquals(List.of(), platform.changes);
        platform.answers.put("/v2/nodes/db4", new Api.Answer(404, "{}"));
        assertTrue(platform.run("nodes", "remove", "db4", "--yes").err().contains("the nodes are db3"));

        platform.answers.put("/v2/nodes/db4", new Api.Answer(200, "{\"warnings\": [\"It has never started.\"]}"));
        Outcome outcome = platform.run("nodes", "remove", "db4", "--yes");
        assertEquals(0, outcome.exitCode(), outcome.toString());
        assertTrue(outcome.err().contains("never started"), outcome.err());
    }

    @Test
    void theListShowsTheCpuLoadOfTheNodesThatReportOne() {
        platform.answers.put("/v2/nodes", new Api.Answer(200, """
                {"items": [{"name": "db1", "cpu": {"cpus": 4.0, "load": 1.25, "shortage": true}},
                           {"name": "db2", "cpu": {"cpus": 1.5, "load": 0.07, "shortage": false}}, {"name": "gw"}]}"""));

        assertEquals("""
                NAME  STATE  ROLES  ADDRESS  VERSION  DATABASES  DRAINED  SINCE  CPU
                db1   -      -      -        -        -          -        -      125% of 4 (short)
                db2   -      -      -        -        -          -        -      7% of 1.5
                gw    -      -      -        -        -          -        -      -
                """, platform.run("nodes").out());
    }

    private String nodesWith(int computeNodes, int unmeasured, int waiting, String survives) {
        platform.answers.put(
                "/v2/nodes", new Api.Answer(200, """
                {"items": [{"name": "db1", "room": {"size_bytes": 6000000000, "left_bytes": 250000000}}, {"name": "gw"}],
                 "room": {"compute_nodes": %d, "unmeasured_nodes": %d, "size_bytes": 8000000000, "left_bytes": 900000000,
                  "waiting_wakes": %d, "survives_largest_node": "%s", "largest_node": "db1", "missing_bytes": 4500000000}}
                """.formatted(computeNodes, unmeasured, waiting, survives)));
        return platform.run("nodes").out();
    }

    @Test
    void theListShowsTheRoomAndWhetherTheClusterWouldSurviveItsLargestNode() {
        assertEquals("""
                NAME  STATE  ROLES  ADDRESS  VERSION  DATABASES  DRAINED  SINCE  MEMORY  ROOM
                db1   -      -      -        -        -          -        -      6.0 GB  250 MB
                gw    -      -      -        -        -          -        -      -       -

                Room left for databases: 900 MB of 8.0 GB. 3 wakes wait for room.
                The cluster would not survive the loss of its largest node, db1: the others lack 4.5 GB.
                """, nodesWith(2, 0, 3, "no"));
        Json first =
                Json.parse(platform.run("nodes", "-o", "json").out()).items().getFirst();
        assertEquals(250e6, first.at("room.left_bytes").number());
        assertEquals("no", first.at("cluster_room.survives_largest_node").text());

        assertTrue(nodesWith(2, 0, 0, "yes").contains("8.0 GB.\nThe cluster would survive the loss"));
        assertTrue(nodesWith(1, 0, 0, "single_node").contains("\nOnly one compute node takes databases"));
        assertTrue(nodesWith(2, 1, 0, "unknown").contains("report their size.\nIt is unknown whether"));
        assertTrue(nodesWith(0, 0, 0, "unknown").endsWith("\nNo compute node takes databases.\n"));
    }

    @Test
    void theListShowsTheDisksOfTheComputeNodes() {
        platform.answers.put(
                "/v2/nodes", new Api.Answer(200, "{\"items\": [{\"name\": \"db1\"}, {\"name\": \"gw\"}]}"));
        platform.answers.put("/v2/nodes/storage", new Api.Answer(200, """
                {"compute_disks": [{"name": "db1", "free_bytes": 17000000000, "cache_bytes": 9000000000, "borrowed_bytes": 0}]}
                """));
        assertEquals("""
                NAME  STATE  ROLES  ADDRESS  VERSION  DATABASES  DRAINED  SINCE  CACHE   BORROWED  DISK-FREE
                db1   -      -      -        -        -          -        -      9.0 GB  0 B       17.0 GB
                gw    -      -      -        -        -          -        -      -       -         -
                """, platform.run("nodes").out());
    }

    private Outcome dsn(String form) {
        return platform.run("dsn", "acme/shop", "--all-gateways", "--as", form);
    }

    @Test
    void eachFormOfADsnListsAllGatewaysWithTheParametersOfItsDriver() {
        platform.add("acme", "shop");
        String path = "/v2/tenants/acme/dbs/shop/credentials";
        platform.answers.put(path, new Api.Answer(200, "{}"));
        assertTrue(dsn("uri").err().contains("has no Gateway"));

        platform.answers.put(path, new Api.Answer(200, """
                {"dsn": "postgres://tnt_a:geheim@localhost:6432/shop?sslmode=require",
                 "gateways": ["db1:6432", "[fd00::2]:7432"]}"""));
        String uri = "postgres://tnt_a:geheim@db1:6432,[fd00::2]:7432/shop?sslmode=require&connect_timeout=8";
        assertTrue(dsn("uri").out().startsWith(uri + "&keepalives_idle="));
        assertTrue(dsn("python").out().contains(uri + "&keepalives_idle="));
        assertTrue(dsn("k8s-secret").out().contains(uri + "&keepalives_idle="));
        assertTrue(dsn("go").out().contains(uri + '"'));
        assertTrue(dsn("jdbc")
                .out()
                .startsWith("jdbc:postgresql://db1:6432,[fd00::2]:7432/shop?user=tnt_a&password=geheim"
                        + "&sslmode=require&connectTimeout="));
        assertTrue(dsn("env").out().startsWith("PGHOST=db1,fd00::2\nPGPORT=6432,7432\nPGCONNECT_TIMEOUT=8\n"));
        assertEquals(
                "db1:6432:shop:tnt_a:geheim\nfd00\\:\\:2:7432:shop:tnt_a:geheim\n",
                dsn("pgpass").out());
        assertEquals(Failure.WRONG_CALL, dsn("node").exitCode());
    }
}
