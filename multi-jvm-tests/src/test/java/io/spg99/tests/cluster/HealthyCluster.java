package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.awaitility.Awaitility;

/** Each step on a shared cluster begins with this wait, so that it does not meet the end of an earlier step's fault. */
final class HealthyCluster {

    private HealthyCluster() {}

    /**
     * Waits until all nodes are ready, each control node sees them and the catalog, and the Safekeepers are complete.
     *
     * @param awaitReady waits until all nodes report that they are ready
     * @param apis       one for each control node
     */
    static void await(Runnable awaitReady, List<ApiClient> apis, int nodes) {
        awaitReady.run();
        Awaitility.await("the cluster is healthy")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250))
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .untilAsserted(() -> {
                    awaitReady.run();
                    for (ApiClient api : apis) {
                        ApiClient.Answer listed = api.get("/v2/nodes");
                        List<String> states = listed.body().findValuesAsText("state");
                        assertEquals(nodes, Collections.frequency(states, "up"), listed::toString);
                        ApiClient.Answer tenants = api.get("/v2/tenants");
                        assertEquals(200, tenants.status(), tenants::toString);
                    }
                    assertEquals("3 of 3 Safekeepers reachable", apis.getFirst().safekeepers());
                });
    }
}
