package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.WaitLimits;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;

/** The three places where an operator learns of a problem: health, the Console's Cluster page, and alerts. */
final class ProblemViews {

    /** The product's promise. Only {@code -Plong} checks it, because other builds may share their machine. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static final Map<String, String> KINDS_OF_ALERTS = Map.of(
            "Spg99NodeDown", "member",
            "Spg99SafekeeperDown", "safekeeper",
            "Spg99PageserverDown", "pageserver",
            "Spg99ObjectStorageFailing", "object_storage",
            "Spg99DiskNearlyFull", "disk",
            "Spg99CertificateExpiring", "certificate");

    /** A problem counts only if its visible text names the machine. */
    private static final String READ_PAGE = """
            return {
              status: document.querySelector('.cluster .title .state')?.className ?? '',
              problems: [...document.querySelectorAll('[data-problem]')].map((card) => ({
                kind: card.dataset.problem,
                node: card.innerText.includes(card.dataset.node) ? card.dataset.node : card.innerText,
              })),
            };""";

    record Problem(String kind, String node) {

        static Problem of(String kind, int machine) {
            return new Problem(kind, ThreeMachines.name(machine));
        }
    }

    private final ApiClient api;
    private final Browser browser;
    private final Prometheus prometheus;

    /** Opens the Cluster page of one machine, which must keep running. The page is never loaded again. */
    ProblemViews(ThreeMachines cluster, int machine, Browser browser, Prometheus prometheus) {
        this.api = cluster.api(machine);
        this.browser = browser;
        this.prometheus = prometheus;
        // The browser has no option for a further CA.
        browser.command("Security.setIgnoreCertificateErrors", Map.of("ignore", true));
        browser.open(cluster.apiUrl(machine)
                + api.post("/v2/keys/current/login-link", "")
                        .body()
                        .path("path")
                        .asText());
        browser.click("a[href=\"#/cluster\"]", "");
        browser.see("h1", "Cluster");
        Awaitility.await("Prometheus scrapes all nodes")
                .atMost(WaitLimits.HANG)
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> prometheus.scraped() == ThreeMachines.ALL.size());
    }

    /** Waits until all three places name exactly these problems, whose causes began at {@code since}. */
    void awaitNamed(Instant since, Set<Problem> expected) {
        await(expected, "degraded");
        Duration taken = Duration.between(since, Instant.now());
        System.out.println("[figures] named everywhere after " + taken.toMillis() + " ms: " + expected);
        assertTrue(!Rounds.all() || taken.compareTo(LIMIT) < 0, "named after " + taken + ": " + expected);
    }

    void awaitNone() {
        await(Set.of(), "ready");
    }

    private void await(Set<Problem> expected, String status) {
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> {
                    ApiClient.Answer health = api.get("/v2/health");
                    assertEquals(expected, problems(health.body()), health::toString);
                    assertEquals(status, health.body().path("status").asText(), health::toString);
                    assertEquals(200, health.status());

                    JsonNode page = browser.run(READ_PAGE);
                    assertEquals(expected, problems(page), "on the Cluster page");
                    assertTrue(page.path("status").asText().endsWith("-" + status), page::toString);

                    assertEquals(expected, alerts(), "in Prometheus");
                });
    }

    private static Set<Problem> problems(JsonNode parent) {
        Set<Problem> problems = new HashSet<>();
        for (JsonNode problem : parent.path("problems")) {
            problems.add(new Problem(
                    problem.path("kind").asText(), problem.path("node").asText()));
        }
        return problems;
    }

    /** Leaves out alerts about a consequence, such as a failed read, which fire for minutes. */
    private Set<Problem> alerts() {
        Set<Problem> problems = new HashSet<>();
        for (JsonNode labels : prometheus.firing()) {
            String kind = KINDS_OF_ALERTS.get(labels.path("alertname").asText());
            if (kind != null) {
                problems.add(new Problem(kind, labels.path("node").asText()));
            }
        }
        return problems;
    }
}
