package io.spg99.benchmarks.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.harness.client.EventFollower;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the Console with many databases: how fast the list answers, what open pages cost an otherwise idle platform,
 * and when a browser shows the list.
 */
@Command(
        name = "console",
        footer = "spg99 bench console --databases 1000",
        description =
                "The Console with many databases: the list's answers, what open pages cost, when a browser shows it.")
public final class ConsoleBench extends Benchmark {

    /** The request with which the page gets the rows that it shows at once. */
    private static final String LIST = "/v2/dbs?limit=50&sort=";

    /** The list's refresh interval while all databases sleep, which is {@code CALM_MS} in databases.js. */
    private static final Duration LIST_REFRESH = Duration.ofSeconds(60);

    /** {@code CALM_MS} in database.js. */
    private static final Duration DATABASE_REFRESH = Duration.ofSeconds(30);

    /** {@code CHECK_MS} in contact.js. */
    private static final long HEALTH_CHECK_MILLIS = 2000;

    /** Sets {@code listShown}, in milliseconds since the page was asked for, after the frame that has the first row. */
    private static final String NOTE_WHEN_SHOWN = """
            const rows = new MutationObserver(() => {
              if (document.querySelector('.list td')) {
                rows.disconnect();
                requestAnimationFrame(() => setTimeout(() => (window.listShown = performance.now())));
              }
            });
            rows.observe(document, { childList: true, subtree: true });
            """;

    @Option(names = "--databases", description = "Databases (default: ${DEFAULT-VALUE}).")
    private int databases = 10000;

    @Option(names = "--pages", description = "Open pages (default: ${DEFAULT-VALUE}).")
    private int pages = 50;

    @Option(
            names = "--seconds",
            description = "For which the platform idles, without pages and with them (default: ${DEFAULT-VALUE}).")
    private int seconds = 60;

    @Option(names = "--rounds", description = "Answers of each kind (default: ${DEFAULT-VALUE}).")
    private int rounds = 50;

    @Option(names = "--paints", description = "Times that the browser loads the list (default: ${DEFAULT-VALUE}).")
    private int paints = 10;

    @Override
    public void measure(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"))) {
            DatabaseFleet.make(dev, databases);
            System.out.println();
            measureList(dev.api());
            measurePages(dev);
            measurePaint(dev);
        }
    }

    private void measureList(ApiClient api) {
        System.out.printf("%-44s %10s %10s%n", "the list answers", "median ms", "p95 ms");
        answer(api, "its first page", LIST + "tenant");
        answer(api, "its last page", LIST + "tenant&offset=" + Math.max(0, databases - 50));
        answer(api, "by last use", LIST + "-last_used_at");
        // Without its last digit, a name matches up to ten databases.
        answer(api, "a part of a name", LIST + "tenant&search=db_%04d".formatted(Math.min(12, (databases - 1) / 10)));
        answer(api, "a state", LIST + "tenant&state=stopped");
        System.out.println();
    }

    private void answer(ApiClient api, String what, String path) {
        Measurements samples = new Measurements();
        for (int round = -rounds; round < rounds; round++) {
            Duration taken = CommonSteps.list(api, path);
            if (round >= 0) {
                samples.add(taken);
            }
        }
        System.out.printf("%-44s %10.1f %10.1f%n", what, samples.medianMillis(), samples.percentileMillis(95));
    }

    /** Half of the pages show the list, and each of the others shows a database. */
    private void measurePages(DevProcess dev) throws Exception {
        System.out.printf("%-44s %10s%n", "idle for " + seconds + " s, PostgreSQL included", "% of a core");
        System.out.printf("%-44s %10.1f%n", "no page", percentOfCore(dev));
        ApiClient api = dev.api();
        List<EventFollower> streams = new ArrayList<>();
        try (ScheduledExecutorService clock = Executors.newScheduledThreadPool(4)) {
            List<ScheduledFuture<?>> asking = new ArrayList<>();
            for (int i = 0; i < pages; i++) {
                streams.add(api.follow());
                boolean isList = i % 2 == 0;
                String path = isList
                        ? LIST + "tenant"
                        : "/v2/tenants/tenant_000/dbs/db_%05d"
                                .formatted(i % Math.min(databases, DatabaseFleet.OF_EACH));
                long every = (isList ? LIST_REFRESH : DATABASE_REFRESH).toMillis();
                asking.add(clock.scheduleAtFixedRate(
                        () -> api.get(path), every * i / pages, every, TimeUnit.MILLISECONDS));
                asking.add(clock.scheduleAtFixedRate(
                        () -> api.get("/v2/health?probe=live"),
                        HEALTH_CHECK_MILLIS * i / pages,
                        HEALTH_CHECK_MILLIS,
                        TimeUnit.MILLISECONDS));
            }
            System.out.printf("%-44s %10.1f%n%n", pages + " pages", percentOfCore(dev));
            asking.forEach(one -> one.cancel(false));
        } finally {
            streams.forEach(EventFollower::close);
        }
    }

    private double percentOfCore(DevProcess dev) throws IOException, InterruptedException {
        return ProcessorTime.cores(seconds, List.of(() -> ProcessorTime.of(ProcessorTime.all(dev))))
                        .getFirst()
                * 100;
    }

    private void measurePaint(DevProcess dev) throws IOException {
        if (!Browser.isInstalled()) {
            System.out.println("the paint is skipped: it needs chromium and chromedriver (Debian: chromium-driver)");
            return;
        }
        Measurements first = new Measurements();
        Measurements list = new Measurements();
        try (Browser browser = Browser.start()) {
            JsonNode link = dev.api().post("/v2/keys/current/login-link", "").body();
            browser.open(dev.get("api_url") + link.path("path").asText());
            browser.see(".list td", "db_00000");
            browser.command("Network.enable", Map.of());
            browser.command("Network.setCacheDisabled", Map.of("cacheDisabled", true));
            browser.command("Page.addScriptToEvaluateOnNewDocument", Map.of("source", NOTE_WHEN_SHOWN));
            for (int round = 0; round < paints; round++) {
                browser.open("about:blank");
                browser.open(dev.get("api_url"));
                browser.see(".list td", "db_00000");
                first.add(millis(browser, "performance.getEntriesByName('first-contentful-paint')[0]?.startTime"));
                list.add(millis(browser, "window.listShown"));
            }
        }
        System.out.printf(
                "%-44s %10s %10s%n", "Chromium, its cache empty, from the address to", "median ms", "slowest ms");
        System.out.printf(
                "%-44s %10.0f %10.0f%n", "the first paint", first.medianMillis(), first.percentileMillis(100));
        System.out.printf("%-44s %10.0f %10.0f%n", "the list", list.medianMillis(), list.percentileMillis(100));
    }

    /** The page sets these numbers a little after its rows exist. WebDriver waits for the promise. */
    private static Duration millis(Browser browser, String number) {
        String script = """
                return new Promise(function look(done) {
                  const millis = %s;
                  millis === undefined ? setTimeout(look, 20, done) : done(millis);
                });
                """.formatted(number);
        return Duration.ofNanos((long) (browser.run(script).asDouble() * 1e6));
    }
}
