package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.disk.DiskShares;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.operations.health.NodeReport.Disk;
import io.spg99.operations.health.NodeReport.Storage;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SelfCheckTest {

    private static final HealthSettings DEFAULTS = HealthSettings.from(ConfigFactory.parseFile(
            Path.of("../cluster-config/src/main/resources/spg99.conf").toFile()));

    private final Instant now = Instant.now();
    private final Fitness fitness = new Fitness(DEFAULTS);

    @TempDir
    private Path data;

    private static Disk disk(long totalMib, long freeMib) {
        return new Disk("data", totalMib << 20, freeMib << 20, true, true);
    }

    private boolean isUnfit(Disk disk) {
        return fitness.judge(List.of(disk), ObjectStorageWatch.State.UNKNOWN, now)
                .isPresent();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            1000000, 10000, false, false
            1000000,  4096, false, false
            1000000,  3000, true,  false
            1000000,   200, true,  true
                400,    40, false, false
                400,    20, true,  false
                400,     4, true,  true
            """)
    void theThresholdsSuitLargeAndSmallDisks(long totalMib, long freeMib, boolean isFault, boolean isUnfit) {
        Disk disk = disk(totalMib, freeMib);
        assertEquals(
                isFault,
                new NodeFaults("db1", DEFAULTS).of(disk, Optional.empty()).isPresent());
        assertEquals(isUnfit, isUnfit(disk));
    }

    @Test
    void givenADiskThatIsNearlyFullOrHoldsWritesBack_thenItsFaultNamesTheDatabaseThatTakesMost() {
        NodeFaults judge = new NodeFaults("db1", DEFAULTS);
        Optional<DiskShares.Largest> large = Optional.of(new DiskShares.Largest("id-7", 2L << 30, false));
        Optional<DiskShares.Largest> heldBack = Optional.of(new DiskShares.Largest("id-7", 2L << 30, true));
        String named = "; of its databases, id-7 takes most of it (2.0 GiB)";

        assertEquals(Optional.empty(), judge.of(disk(4_000, 500), large));
        assertTrue(judge.of(disk(4_000, 500), heldBack).orElseThrow().message().endsWith(named));
        assertTrue(judge.of(disk(4_000, 100), large).orElseThrow().message().endsWith(named));
        Disk other = new Disk("safekeepers", 100L << 30, 0, true, false);
        assertTrue(judge.of(other, heldBack).orElseThrow().message().endsWith("are free"));
    }

    @Test
    void givenCacheSharesThatWouldMakeTheDiskNearlyFull_thenThatIsAFaultUntilTheDiskHasItsOwn() {
        NodeFaults judge = new NodeFaults("db1", DEFAULTS);
        assertEquals(Optional.empty(), judge.ofCacheShares(disk(100_000, 13_312), 10L << 30));
        assertEquals(
                "the cache shares of the databases on db1 do not fit on its data disk, which lacks 2.0 GiB for them",
                judge.ofCacheShares(disk(100_000, 13_312), 12L << 30)
                        .orElseThrow()
                        .message());
        assertEquals(Optional.empty(), judge.ofCacheShares(disk(100_000, 100), 12L << 30));
        Disk other = new Disk("safekeepers", 100L << 30, 5L << 30, true, false);
        assertEquals(Optional.empty(), judge.ofCacheShares(other, 12L << 30));
    }

    @Test
    void givenAFullDisk_thenOnlyThatOfPostgresCountsAndItNeedsTwiceTheSpaceToRecover() {
        assertFalse(isUnfit(new Disk("page-cache", 1 << 30, 0, true, false)));
        assertTrue(isUnfit(disk(400, 7)));
        assertTrue(isUnfit(disk(400, 15)));
        assertFalse(isUnfit(disk(400, 16)));
        assertFalse(isUnfit(disk(400, 15)));
    }

    private static List<Disk> unwritable(Path data) {
        return new Disks(data, data.resolve("postgres"))
                .measure().stream().filter(disk -> !disk.isWritable()).toList();
    }

    /** A link to itself makes {@code stat} fail, as a dead disk does. */
    private static Path failing(Path directory) throws IOException {
        return Files.createSymbolicLink(directory, directory);
    }

    @Test
    void aDirectoryWhoseStatFailsIsOneUnwritableDisk_andAMissingOneIsNone() throws IOException {
        assertEquals(List.of(), unwritable(data));

        failing(data.resolve("safekeepers"));
        assertEquals(List.of(new Disk("safekeepers", 0, 0, false, false)), unwritable(data));

        assertEquals(List.of(new Disk("data", 0, 0, false, true)), unwritable(failing(data.resolve("other"))));
    }

    /** Returns the judgement after control nodes have said, from one second to another, that others use the bucket. */
    private boolean isUnfitAfter(int from, int to, Storage storage, boolean hasWorked) {
        for (int second = from; second <= to; second += 2) {
            fitness.othersUseObjectStorage(now.plusSeconds(second));
        }
        ObjectStorageWatch.State state = new ObjectStorageWatch.State(storage, Optional.empty(), hasWorked);
        return fitness.judge(List.of(), state, now.plusSeconds(to)).isPresent();
    }

    @Test
    void givenAFailingBucket_thenTheNodeIsUnfitOnlyIfOthersKeepUsingIt() {
        assertFalse(isUnfitAfter(0, 16, Storage.UNREADABLE, true), "the others have not noticed the outage yet");
        assertFalse(isUnfitAfter(100, 110, Storage.UNREADABLE, true), "the others have noticed its end first");
        assertTrue(isUnfitAfter(112, 120, Storage.UNREADABLE, true));
        assertFalse(isUnfitAfter(122, 122, Storage.UNWRITABLE, true));
        assertFalse(isUnfitAfter(201, 200, Storage.UNREADABLE, false), "no answer comes while it fails everywhere");
        assertTrue(isUnfitAfter(300, 300, Storage.UNREADABLE, false), "it has never worked here");
    }

    @Test
    void givenACertificateNearItsEnd_whenItsFileIsReplaced_thenTheFaultEndsAndTheMetricFollows() throws IOException {
        Path pki = data.resolve("pki");
        PlatformPki.open(pki, Clock.offset(Clock.systemUTC(), Duration.ofDays(-725)))
                .internal(TlsIdentity.MEMBER);
        MeterRegistry meters = new SimpleMeterRegistry();
        SelfCheck.Subject node = new SelfCheck.Subject(
                "db1",
                1,
                new Disks(data, data.resolve("postgres")),
                new CertificateExpiry(pki, List.of(TlsIdentity.MEMBER), Optional.empty()),
                Optional.empty(),
                List.of(),
                List::of,
                () -> 0,
                Optional::empty);
        try (SelfCheck check = new SelfCheck(node, DEFAULTS, meters, List::of, Optional::empty)) {
            NodeReport report = check.examine(now).report();
            assertEquals(
                    List.of("data"), report.disks().stream().map(Disk::name).toList());
            assertEquals(List.of(TlsIdentity.MEMBER), expiring(report));

            PlatformPki.open(pki, Clock.systemUTC()).internal(TlsIdentity.MEMBER);
            assertEquals(List.of(), expiring(check.examine(now).report()));
            double end = meters.get("spg99.certificate.expiry.timestamp.seconds")
                    .tag("certificate", TlsIdentity.MEMBER)
                    .gauge()
                    .value();
            assertTrue(end > now.plus(Duration.ofDays(700)).getEpochSecond());
        }
    }

    @Test
    void givenAnExaminationThatHangs_thenThatIsAFaultUntilItEnds() throws InterruptedException {
        SelfCheck.Subject node = new SelfCheck.Subject(
                "db1",
                1,
                new Disks(data, data.resolve("postgres")),
                new CertificateExpiry(data, List.of(), Optional.empty()),
                Optional.empty(),
                List.of(),
                List::of,
                () -> 0,
                Optional::empty);
        CompletableFuture<List<Fault>> hanging = new CompletableFuture<>();
        CountDownLatch examined = new CountDownLatch(1);
        try (SelfCheck check =
                new SelfCheck(node, DEFAULTS, new SimpleMeterRegistry(), hanging::join, Optional::empty)) {
            check.start(result -> examined.countDown(), fault -> {});
            assertEquals(Optional.empty(), check.countInterval());
            for (int i = 0; i < 10; i++) {
                check.countInterval();
            }
            assertEquals(Optional.of(Diagnosis.silent("db1")), check.countInterval());

            hanging.complete(List.of());
            assertTrue(examined.await(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS));
            assertEquals(Optional.empty(), check.countInterval());
        }
    }

    private static List<String> expiring(NodeReport report) {
        return report.faults().stream()
                .filter(fault -> fault.kind() == Kind.CERTIFICATE)
                .map(Fault::subject)
                .toList();
    }

    @Test
    void theLoadIsThatSinceThePreviousMeasurementAndThePageCacheIsFreeMemory() throws IOException {
        Files.writeString(data.resolve("meminfo"), "MemTotal:  8 kB\nMemFree:  1 kB\nMemAvailable:  6 kB\n");
        Files.writeString(data.resolve("stat"), "cpu  900 0 0 100 0 0 0 0 0 0\ncpu0 1 0 0 1 0 0 0 0 0 0\n");
        MachineLoad machine = new MachineLoad(data);
        machine.measure();

        Files.writeString(data.resolve("stat"), "cpu  920 0 5 170 5 0 0 0 20 0\n");
        NodeReport.Load load = machine.measure();
        assertEquals(new NodeReport.Load(load.cpus(), 0.25, 8192, 2048), load);
    }

    @Test
    void givenCertificatesOfAClockThatWasAhead_whenItIsCorrected_thenTheCaIsValidAndTheOthersAreReportedUntilRenewed()
            throws IOException {
        List<String> names = List.of(PlatformPki.GATEWAY_SERVER);
        PlatformPki.open(data, Clock.offset(Clock.systemUTC(), Duration.ofDays(400)))
                .gatewayServer(List.of());
        assertEquals(
                Set.copyOf(names),
                new CertificateExpiry(data, names, Optional.empty())
                        .notValidYet(now)
                        .keySet());

        PlatformPki.open(data, Clock.systemUTC()).renewDue(names, List.of());

        assertEquals(Map.of(), new CertificateExpiry(data, names, Optional.empty()).notValidYet(now));
    }
}
