package io.spg99.control.wiring;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.catalog.access.EarlyTokens;
import io.spg99.catalog.access.NodeTokens.Verdict;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.FakeAdmission;
import io.spg99.control.http.NodeSecret;
import java.net.http.HttpClient;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Before there is a catalog nodes can join, and everything else is told to wait. */
class EarlyApiTest {

    private static final String KEY = "spg99_first";
    private static final EarlyTokens TOKENS = new EarlyTokens(Clock.systemUTC());

    @AutoClose
    private static final TestApi API = serve();

    private static TestApi serve() {
        return serve(KEY, TOKENS);
    }

    private static TestApi serve(String firstKey, EarlyTokens tokens) {
        ActorTestKit kit = ActorTestKit.create();
        EarlyApi early = new EarlyApi(
                TreeMap::new,
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
                "ca",
                new Secrets(new SecureRandom()),
                new FakeAdmission(),
                List::of,
                tokens,
                firstKey);
        return new TestApi(
                kit,
                early.start(kit.system(), TestApi.SETTINGS)
                        .toCompletableFuture()
                        .join(),
                HttpClient.newHttpClient(),
                KEY);
    }

    private static int join(String token) {
        return API.post(
                        "/v2/nodes",
                        "{\"token\":\"%s\",\"roles\":[\"safekeeper\"],\"host\":\"wal1\",\"requests\":{\"a\":\"b\"}}"
                                .formatted(token))
                .status();
    }

    @Test
    void nodesJoinWithTokensThatTheCatalogTakesOver() {
        String used = API.post("/v2/nodes/tokens", "{}").text("token");
        assertEquals(201, join(used));
        assertEquals(403, join(used));
        String open = API.post("/v2/nodes/tokens", "{}").text("token");

        ControlApi later = TestServices.with(KEY, TreeMap::new);
        TOKENS.moveTo(later.catalog().nodeTokens()).toCompletableFuture().join();
        assertInstanceOf(Verdict.Used.class, check(later, used));
        assertInstanceOf(Verdict.Good.class, check(later, open));
        later.catalog().close();
    }

    private static Verdict check(ControlApi services, String token) {
        return services.catalog()
                .nodeTokens()
                .check(token, Set.of("safekeeper"))
                .toCompletableFuture()
                .join();
    }

    @Test
    void everythingElseIsToComeBack() {
        assertEquals(200, API.get("/v2/ca.crt").status());
        TestApi.Answer tenants = API.get("/v2/tenants");
        assertEquals(503, tenants.status(), tenants.body());
        assertEquals("2", tenants.header("Retry-After"));
        // It may be one that the catalog knows.
        assertEquals(503, API.with("spg99_other").post("/v2/nodes/tokens", "{}").status());
    }

    /** Whoever comes while the node becomes ready is answered, on the connection that he has. */
    @Test
    void whenTheWholeApiFollows_thenNoRequestFails() throws Exception {
        TestApi early = serve();
        ControlApi later = TestServices.with(KEY, TreeMap::new);
        CompletableFuture<Set<Integer>> seen = CompletableFuture.supplyAsync(() -> {
            Set<Integer> statuses = new LinkedHashSet<>();
            while (!statuses.contains(200)) {
                statuses.add(early.get("/v2/tenants").status());
            }
            return statuses;
        });
        for (int i = 0; i < 20; i++) {
            assertEquals(503, early.get("/v2/tenants").status());
        }
        later.follow(early.port(), early.kit().system(), TestApi.SETTINGS);
        Set<Integer> statuses = seen.get(HANG_SECONDS, TimeUnit.SECONDS);
        assertTrue(Set.of(503, 200).containsAll(statuses), statuses::toString);
        early.close();
        later.catalog().close();
    }

    @Test
    void givenThatTheFirstKeyMayBeRevoked_thenOnlyTheNodeSecretCreatesTokens() {
        try (TestApi early = serve("", new EarlyTokens(Clock.systemUTC()))) {
            assertEquals(503, early.post("/v2/nodes/tokens", "{}").status());
            assertEquals(
                    503,
                    early.send("POST", "/v2/nodes/tokens", "{}", NodeSecret.HEADER, "wrong")
                            .status());
            assertEquals(
                    201,
                    early.send("POST", "/v2/nodes/tokens", "{}", NodeSecret.HEADER, TestApi.NODE_SECRET)
                            .status());
        }
    }
}
