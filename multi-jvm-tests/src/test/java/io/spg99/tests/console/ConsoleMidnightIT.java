package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.LaterClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * A platform and its PostgreSQL server run through the midnight at the end of the next month. The browser keeps the
 * machine's clock, and is in a zone whose day ends at another time.
 */
@Slow.Console
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleMidnightIT {

    private static final String SHOP = "/v2/tenants/demo/dbs/shop";
    private static final int MEBIBYTE = 1 << 20;

    private final YearMonth month = YearMonth.now(ZoneOffset.UTC).plusMonths(1);
    private final LocalDate lastDay = month.atEndOfMonth();
    private final LocalDate nextDay = lastDay.plusDays(1);
    private final Instant midnight = nextDay.atStartOfDay().toInstant(ZoneOffset.UTC);

    private Path directory;
    private LaterClock clock;
    private DevProcess dev;
    private ConsoleWindow console;
    private Browser browser;

    @BeforeAll
    void runThroughMidnight() throws Exception {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        directory = DevProcess.temporaryDirectory();
        clock = new LaterClock(directory);
        // To the platform, a jump of more than ten minutes is a gap.
        clock.set(midnight.minus(Duration.ofMinutes(9)));
        dev = DevProcess.start(directory.resolve("data"), clock.forPlatformAndPostgres18());
        String settings = """
                {"postgres_version": 18, "idle_timeout": "never", "history_retention": "1h"}""";
        assertEquals(201, dev.api().call("PUT", SHOP, settings).status());
        console = new ConsoleWindow(dev);
        browser = console.browser();
        browser.command("Emulation.setTimezoneOverride", Map.of("timezoneId", "Pacific/Honolulu"));
        DataTabs shop = new DataTabs(browser, dev.api(), "shop");

        console.open("databases/demo/shop/settings");
        browser.write("input[name=point_schedule]", "daily=2,monthly=2");
        browser.click("button", "Save");
        dev.api().awaitDatabase("demo", "shop", WaitLimits.HANG, view -> view.hasNonNull("next_point_at"));
        shop.sql("CREATE TABLE sale AS SELECT 'evening' AS name");
        send(shop, 3, 3);

        clock.set(midnight.minusSeconds(2));
        Awaitility.await("midnight in PostgreSQL")
                .atMost(WaitLimits.HANG)
                .until(() -> shop.sql("SELECT current_date").equals(nextDay.toString()));
        shop.sql("INSERT INTO sale VALUES ('morning')");
        send(shop, 1, 4);
    }

    /** Has the database send this much, and waits until its usage has reached the total. */
    private void send(DataTabs shop, int mebibytes, int total) {
        shop.sql("SELECT repeat('x', %d)".formatted(mebibytes * MEBIBYTE));
        String usage = "/v2/account/usage?from=" + midnight.minus(Duration.ofDays(1));
        Awaitility.await("the usage")
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> dev.api().get(usage).body().path("egress_bytes").asLong() >= (long) total * MEBIBYTE);
    }

    @AfterAll
    void stop() throws IOException {
        if (console != null) {
            console.close();
        }
        if (dev != null) {
            dev.close();
        }
        if (directory != null) {
            FileTree.delete(directory);
        }
    }

    @Test
    void givenUseOnBothSidesOfMidnight_whenUsageIsOpened_thenEachMonthHasItsOwn() {
        console.open("usage");
        seeSent("1");
        browser.click("button", "Last month");
        seeSent("3");
        browser.see(".bars", month.atDay(1).toString());
        browser.see(".bars", lastDay + ": 3");
        browser.click("button", "12 months");
        seeSent("4");
        browser.see(".bars", nextDay + ": 1");
        browser.click("button", "24 hours");
        browser.see(".bars", lastDay + " 13:00:00 UTC-10: 3");
        browser.see(".bars", lastDay + " 14:00:00 UTC-10: 1");
    }

    /** The protocol adds some bytes to each answer. */
    private void seeSent(String mebibytes) {
        Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
            String shown = browser.run(
                            "return [...document.querySelectorAll('tr')]"
                                    + ".find(row => row.querySelector('a')?.innerText === 'demo / shop')?.lastElementChild.innerText ?? ''")
                    .asText();
            assertTrue(shown.matches(mebibytes + "(\\.0\\d)? MiB"), shown);
        });
    }

    @Test
    void givenASchedule_whenItsPointIsMade_thenHistoryOffersTheStateAtMidnight() throws IOException {
        Instant due = Instant.parse(
                dev.api().database("demo", "shop").path("next_point_at").asText());
        console.open("databases/demo/shop/history");
        browser.see(".schedule", "Next point: ");
        // The point waits for a minute, in case the writer's clock is behind.
        clock.set(due.plus(Duration.ofMinutes(2)));
        new DataTabs(browser, dev.api(), "shop").sql("INSERT INTO sale VALUES ('later')");
        // The jump has not moved the actor's timers, but the actor also looks at the clock when the database falls
        // asleep.
        dev.api().stop("demo", "shop");

        browser.see(".points li", "end-of-" + lastDay);
        browser.see(
                ".points li",
                lastDay + " 14:00:00 UTC-10 · the end of the day %s, the month %s".formatted(lastDay, month));
        browser.click(".points button:enabled", "Choose");
        browser.click("button:enabled", "Preview this moment");
        browser.see(".grid td", "evening");
        assertEquals(
                1,
                browser.run("return document.querySelectorAll('.grid tbody tr').length")
                        .asInt());
    }
}
