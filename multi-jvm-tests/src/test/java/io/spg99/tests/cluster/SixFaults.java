package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.client.Browser;
import io.spg99.harness.process.Program;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.cluster.ProblemViews.Problem;
import io.spg99.tests.faults.support.SmallDisk;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import org.awaitility.Awaitility;

/** Causes the six faults that health knows, three at a time, and ends them again. */
final class SixFaults {

    private static final int WATCHED = 1;
    private static final int VICTIM = 3;

    private static final String NEW_KEY = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256";

    private final ThreeMachines cluster;

    SixFaults(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    void causeAndEnd() throws Exception {
        assumeTrue(cluster.hasBucket(), "minio is not installed");
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        assumeTrue(Prometheus.isInstalled(), "prometheus is not installed");
        assumeTrue(Program.find("openssl").isPresent(), "openssl is not installed");
        SmallDisk.assumePossible();
        try (Prometheus prometheus = new Prometheus(cluster);
                Browser browser = Browser.start();
                Ledger asleep = cluster.startLedger("woken", WATCHED);
                Ledger awake = cluster.startLedger("watched", WATCHED)) {
            cluster.finish(asleep, "woken");
            ProblemViews views = new ProblemViews(cluster, WATCHED, browser, prometheus);
            views.awaitNone();

            loseMachine(views, asleep);
            awake.awaitProgress(20);
            loseResources(views);
            awake.awaitProgress(20);

            cluster.finish(awake, "watched");
        }
    }

    /** The machine takes a Safekeeper and a Pageserver with it. It returns with what the next three faults need. */
    private void loseMachine(ProblemViews views, Ledger asleep) throws Exception {
        Instant since = Instant.now();
        cluster.kill(VICTIM);
        // This wake begins while the cluster still counts on the machine. Its reads must not fail.
        Awaitility.await("a sleeping database wakes")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(SixFaults::isLostConnection)
                .until(() -> {
                    asleep.verify();
                    return true;
                });
        views.awaitNamed(
                since,
                Set.of(
                        Problem.of("member", VICTIM),
                        Problem.of("safekeeper", VICTIM),
                        Problem.of("pageserver", VICTIM)));

        configureOwnCertificate();
        cluster.startWithOwnDisk(VICTIM, ownDisk());
        cluster.awaitReady(VICTIM);
        views.awaitNone();
    }

    private static boolean isLostConnection(Throwable failure) {
        return failure instanceof SQLException e
                && String.valueOf(e.getSQLState()).matches("08...|57P0.");
    }

    private void loseResources(ProblemViews views) throws Exception {
        Set<Problem> expected = new HashSet<>(Set.of(Problem.of("disk", VICTIM), Problem.of("certificate", VICTIM)));
        ThreeMachines.ALL.forEach(machine -> expected.add(Problem.of("object_storage", machine)));
        Path disk = cluster.seenByNode(VICTIM, ownDisk());
        Path filler = disk.resolve("filler");
        Instant since = Instant.now();
        cluster.cutBucket();
        try {
            issueCertificate(2);
            long spared = disk.toFile().getTotalSpace() / 50;
            cluster.type(VICTIM, "fallocate --length " + (disk.toFile().getUsableSpace() - spared) + " " + filler);
            views.awaitNamed(since, expected);
        } finally {
            cluster.healBucket();
            issueCertificate(365);
            Files.deleteIfExists(filler);
        }
        views.awaitNone();
    }

    private Path ownDisk() {
        return cluster.data(VICTIM).resolve("page-cache");
    }

    /** The platform renews its own certificates in time, so only the operator's can come near its end. */
    private void configureOwnCertificate() throws IOException, InterruptedException {
        Path home = cluster.home(VICTIM);
        cluster.type(VICTIM, NEW_KEY + " -subj /CN=operator -days 3650 -keyout own-ca.key -out own-ca.crt");
        cluster.type(VICTIM, "openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out own.key");
        issueCertificate(365);
        cluster.trust("operator", home.resolve("own-ca.crt"));
        Files.writeString(
                cluster.config(VICTIM),
                "spg99.tls { certificate = \"%s\", key = \"%s\" }\n"
                        .formatted(home.resolve("own.crt"), home.resolve("own.key")),
                StandardOpenOption.APPEND);
    }

    private void issueCertificate(int days) throws IOException, InterruptedException {
        cluster.type(
                VICTIM,
                "openssl req -x509 -key own.key -CA own-ca.crt -CAkey own-ca.key -subj /CN=server -out own.crt -days "
                        + days + " -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:"
                        + cluster.address(VICTIM));
    }
}
