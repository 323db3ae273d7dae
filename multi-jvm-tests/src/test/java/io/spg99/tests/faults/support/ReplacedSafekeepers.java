package io.spg99.tests.faults.support;

import io.spg99.harness.NodeLogs;
import io.spg99.harness.SafekeeperProcess;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/**
 * The Safekeepers of the first group are lost for good, one after the other, and empty ones at other addresses replace
 * them. The replacements end with this object, so the platform is of no use afterwards.
 */
public final class ReplacedSafekeepers implements AutoCloseable {

    private static final Duration CLIENTS_PAUSE = Duration.ofMillis(50);

    private final FaultPlatform platform;
    private final Path elsewhere;
    private final List<SafekeeperProcess> replacements = new ArrayList<>();

    public ReplacedSafekeepers(FaultPlatform platform) throws IOException {
        this.platform = platform;
        elsewhere = Files.createDirectory(platform.directory().resolve("elsewhere"));
        Files.createSymbolicLink(elsewhere.resolve("pki"), platform.data().resolve("pki"));
    }

    public void replaceEachInTurn() throws Exception {
        List<Ledger> asleep = List.of(sleepingLedger(), sleepingLedger());
        try (Ledger awake = createInFirstGroup().openLedger(2, 30).thinking(CLIENTS_PAUSE)) {
            platform.awaitWholeSafekeepers();

            for (String id : FaultPlatform.SAFEKEEPERS) {
                replace(id);
                await(id + " says that it is new", detail -> detail.contains(id));
                platform.awaitWholeSafekeepers();
                awake.awaitProgress(20);
            }
            Awaitility.await("what is lacking is a metric")
                    .atMost(WaitLimits.HANG)
                    .until(() -> platform.dev()
                            .api()
                            .text("/metrics")
                            .contains("spg99_safekeeper_lacking_databases{safekeeper=\"sk3\"} 0.0"));

            platform.start("sk1");
            await("the former sk1 has no vote", detail -> detail.contains("sk1 waits: it was replaced by sk1-2-"));
            for (Ledger ledger : asleep) {
                ledger.verify();
            }
            awake.awaitProgress(20);
            awake.stop();
            awake.verify();
        }
    }

    private FaultDatabase createInFirstGroup() throws Exception {
        return platform.createDatabase(",\"safekeeper_group\":1");
    }

    private Ledger sleepingLedger() throws Exception {
        FaultDatabase database = createInFirstGroup();
        Ledger ledger = database.openLedger(2, 30);
        ledger.stop();
        database.stop();
        return ledger;
    }

    private void replace(String id) throws IOException {
        platform.kill(id);
        String host = "127.0.0." + (replacements.size() + 2);
        List<String> options =
                List.of("--host", host, "--config", platform.settingsFile().toString());
        replacements.add(SafekeeperProcess.start(
                elsewhere,
                id,
                platform.clusterPort(),
                new SafekeeperProcess.Special(List.of(), Map.of(), List.of(), options)));
    }

    private void await(String what, Predicate<String> wanted) {
        Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .until(() -> platform.dev().api().safekeepers(), wanted);
    }

    @Override
    public void close() throws IOException {
        replacements.forEach(SafekeeperProcess::close);
        for (String id : FaultPlatform.SAFEKEEPERS) {
            NodeLogs.keep(platform.directory(), "new-" + id, SafekeeperProcess.directory(elsewhere, id));
        }
    }
}
