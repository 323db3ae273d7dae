package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.control.cluster.ClusterGateways;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.gateway.client.AwakeCause;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.client.ClientService;
import io.spg99.gateway.client.ClientService.Causes;
import io.spg99.gateway.client.ClientService.Ended;
import io.spg99.gateway.client.ClientService.Listed;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.DatabaseView;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The API joins the answers of two Gateways about a database's clients. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientsTest {

    private static final String KEY = "spg99_bootstrap";
    private static final String SHOP = "/v2/tenants/acme/dbs/shop";
    private static final Instant NOON = Instant.parse("2026-12-18T12:00:00Z");
    private static final ClientOrigin WEB = new ClientOrigin("web", "10.0.0.7", "shop");
    private static final ClientOrigin CRON = new ClientOrigin("web", "10.0.0.8", "cron");

    private final ControlApi services = TestServices.with(KEY, TreeMap::new);
    private final TestApi api = TestApi.serve(services, KEY);
    private String owner = "";
    private String shopId = "";

    private final class FakeGateway implements ClientService.Sessions {

        private final List<String> ids;

        FakeGateway(String... ids) {
            this.ids = List.of(ids);
        }

        @Override
        public CompletionStage<Listed> list(ClientService.ListClients question) {
            List<String> own = question.owner().equals(owner)
                            && question.databaseId().orElse(shopId).equals(shopId)
                    ? ids
                    : List.of();
            return completedStage(new Listed(
                    own.stream()
                            .filter(id -> id.compareTo(question.after()) > 0)
                            .limit(question.limit())
                            .map(id -> new ConnectedClient(
                                    id,
                                    shopId,
                                    "shop",
                                    WEB,
                                    5000,
                                    "idle",
                                    "transaction",
                                    List.of(),
                                    Optional.empty(),
                                    NOON,
                                    NOON,
                                    Optional.empty()))
                            .toList(),
                    own.size(),
                    Optional.empty()));
        }

        @Override
        public CompletionStage<Causes> causes(ClientService.FindCauses question) {
            return completedStage(new Causes(List.of(
                    new AwakeCause(AwakeCause.RECENT_STATEMENT, CRON, Optional.empty(), NOON, Optional.of(60L)),
                    new AwakeCause(AwakeCause.RECENT_STATEMENT, WEB, Optional.empty(), NOON, Optional.empty()),
                    new AwakeCause("advisory_lock", WEB, Optional.of(ids.getFirst()), NOON, Optional.empty()))));
        }

        @Override
        public CompletionStage<Ended> end(ClientService.EndClient order) {
            return completedStage(
                    new Ended(order.databaseId().equals(shopId) && ids.contains(order.clientId()), Optional.empty()));
        }
    }

    @BeforeAll
    void start() {
        owner = api.post("/v2/tenants", "{\"name\":\"acme\"}").text("pg_user");
        api.post("/v2/tenants", "{\"name\":\"globex\"}");
        shopId = api.post("/v2/tenants/acme/dbs", "{\"name\":\"shop\"}").text("id");
        api.post("/v2/tenants/acme/dbs", "{\"name\":\"blog\"}");
        api.kit().spawn(ClientService.create(new FakeGateway("a1", "a4")));
        api.kit().spawn(ClientService.create(new FakeGateway("a2", "a3")));
        Awaitility.await("both Gateways")
                .until(() -> api.get(SHOP + "/clients").text("total").equals("4"));
    }

    @AfterAll
    void close() {
        api.close();
        services.catalog().close();
    }

    private List<String> ids(String path) {
        return api.get(path).json().path("items").findValuesAsText("id");
    }

    @Test
    void givenTwoGateways_thenTheirClientsComeInOneOrder() {
        assertEquals(List.of("a1", "a2", "a3"), ids(SHOP + "/clients?limit=3"));
        assertEquals(List.of("a4"), ids("/v2/tenants/acme/clients?limit=3&after=a3"));
        assertEquals(List.of(), ids("/v2/tenants/acme/dbs/blog/clients"));
        assertEquals(List.of(), ids("/v2/tenants/globex/clients"));
        assertEquals("0", api.get(SHOP + "/clients").text("missing_gateways"));
        assertEquals(400, api.get(SHOP + "/clients?after=%00").status());
    }

    @Test
    void givenAClient_thenItIsEndedOnlyThroughItsOwnDatabase() {
        TestApi tenant =
                api.with(api.post("/v2/keys", "{\"name\":\"k\",\"tenant\":\"acme\",\"permissions\":[\"can_scale\"]}")
                        .text("secret"));

        assertEquals(404, tenant.delete("/v2/tenants/acme/dbs/blog/clients/a3").status());
        assertEquals(404, tenant.delete(SHOP + "/clients/a5").status());
        assertEquals(204, tenant.delete(SHOP + "/clients/a3").status());
    }

    private List<Object> messages(Map<String, ?> fields, int gatewayNodes) {
        DatabaseView ready = DatabaseView.of(((FakeDatabaseActors) services.databases()).spec(shopId), "ready", NOON);
        ObjectNode json = ApiJson.MAPPER.valueToTree(ready);
        json.setAll(ApiJson.MAPPER.<ObjectNode>valueToTree(fields));
        ClusterNodes nodes = () -> Collections.nCopies(
                gatewayNodes,
                new ClusterNodes.ClusterNode(
                        "gw",
                        "gw:17355",
                        List.of("gateway"),
                        "0.3.0",
                        "up",
                        Instant.EPOCH,
                        false,
                        null,
                        null,
                        null,
                        null,
                        null));
        return new AwakeField(
                        services.catalog().subscribers(),
                        new ClusterGateways(api.kit().system(), nodes))
                        .causes(ApiJson.MAPPER.convertValue(json, DatabaseView.class), List.of())
                        .toCompletableFuture()
                        .join()
                        .stream()
                        .<Object>map(cause -> cause.getOrDefault("message", ""))
                        .toList();
    }

    @Test
    void givenAnAwakeDatabase_thenEachCauseIsNamedOnce() {
        String lock = "a client holds an advisory lock: " + WEB.describe();
        String cron = "a client sends a statement about every 30 seconds: " + CRON.describe();
        Awaitility.await()
                .untilAsserted(() ->
                        assertEquals(List.of(lock, cron), messages(Map.of("subscriptions", List.of("disabled")), 2)));

        services.catalog()
                .forDatabases()
                .subscribed(shopId, true)
                .toCompletableFuture()
                .join();

        Awaitility.await()
                .untilAsserted(() -> assertEquals(
                        List.of(
                                "its idle_timeout is never",
                                "it has an enabled subscription",
                                lock,
                                cron,
                                "a Gateway that did not answer may have clients"),
                        messages(Map.of("idle_timeout", "never", "subscriptions", List.of("orders")), 3)));
    }

    @Test
    void givenASleepingDatabase_thenNothingKeepsItAwake() {
        assertFalse(api.get(SHOP).json().has("awake_because"));
    }
}
