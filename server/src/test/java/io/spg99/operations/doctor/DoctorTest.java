package io.spg99.operations.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.spg99.operations.doctor.CheckResult.Status;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.postgres.AddedBuild;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.machine.MachineNetwork;
import io.spg99.server.site.DoctorTarget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks are in {@code operations}. They are tested here, because they get real settings files. */
class DoctorTest {

    private static final String SEEDS = "cluster.seeds = [\"db1:17355\", \"db2:17355\"]";

    /** A network with these names, in which one port gives no answer and all others refuse. */
    private record Hosts(Map<String, String> addresses, int dropped) implements MachineNetwork {
        @Override
        public Optional<InetAddress> resolve(String host) {
            return Optional.ofNullable(addresses.get(host)).flatMap(MachineNetwork.SYSTEM::resolve);
        }

        @Override
        public Answer connect(InetAddress host, int port, Duration limit) {
            return port == dropped ? Answer.NONE : Answer.REFUSED;
        }
    }

    @TempDir
    private Path directory;

    private CheckedNode node(String roles, String settings) throws IOException {
        return DoctorTarget.ofNode(Files.writeString(
                directory.resolve("node.conf"),
                "spg99 { node { roles = [%s], data = \"%s\" }, safekeeper.id = sk1\n%s\n}"
                        .formatted(roles, directory.resolve("data"), settings)));
    }

    static void assertFinds(List<CheckResult> findings, Status status, String message, String fix) {
        assertTrue(
                findings.stream()
                        .anyMatch(it -> it.status() == status
                                && it.message().contains(message)
                                && it.fix().contains(fix)),
                findings.toString());
    }

    private List<CheckResult> names(String settings, Map<String, String> hosts) throws IOException {
        CheckedNode target = node("control", "address.advertise = db1, " + settings);
        return new NameCheck(target, target.node().orElseThrow(), new Hosts(hosts, 0)).run();
    }

    @Test
    void givenDebiansHostsLine_whenTheSeedsAreOtherMachines_thenItIsAProblemUnlessBindIsSet() throws IOException {
        Map<String, String> hosts = Map.of("db1", "127.0.1.1", "db2", "192.0.2.2", "0.0.0.0", "0.0.0.0");
        assertFinds(names(SEEDS, hosts), Status.PROBLEM, "loopback address 127.0.1.1", "/etc/hosts");
        assertFalse(CheckResult.anyProblem(names(SEEDS + ", address.bind = \"0.0.0.0\"", hosts)));
        assertFalse(CheckResult.anyProblem(names(SEEDS, Map.of("db1", "127.0.0.11", "db2", "127.0.0.12"))));
    }

    @Test
    void givenAnAddressThatCannotWork_whenChecked_thenTheSettingIsNamed() throws IOException {
        assertFinds(names(SEEDS, Map.of()), Status.PROBLEM, "db1 does not resolve", "address.advertise");
        assertFinds(
                names(SEEDS, Map.of("db1", "203.0.113.77")), Status.PROBLEM, "not an address of this machine", "bind");
        assertFinds(
                names("address.bind = \"0.0.0.0\"", Map.of("db1", "2001:db8::1", "0.0.0.0", "0.0.0.0")),
                Status.PROBLEM,
                "IPv4 only",
                "::");
    }

    @Test
    void givenAHeap_whenItLeavesTooLittleForTheRoles_thenALowerLimitIsNamed() throws IOException {
        JavaHeap heap = new JavaHeap(2L << 30, "G1");
        assertFinds(
                List.of(new MemoryCheck(node("gateway", "")).judge(heap, 3L << 30)),
                Status.OK,
                "3072 MiB of memory, a Java heap of up to 2048 MiB and the G1 collector",
                "");
        assertFinds(
                List.of(new MemoryCheck(node("compute", "")).judge(heap, 3L << 30)),
                Status.WARNING,
                "too little",
                "-Xmx1536m");
    }

    @Test
    void givenAFirewall_whenAPeerIsChecked_thenTheDroppedPortIsNamed() throws IOException {
        CheckedNode target = node("control", "compute.ports = \"20000-20999\"");
        Map<String, String> hosts = Map.of("db2", "192.0.2.2");
        assertFinds(
                new PeerCheck("db2:17355", target, new Hosts(hosts, 17355)).run(),
                Status.PROBLEM,
                "does not answer",
                "firewall");
        assertFinds(
                new PeerCheck("db2:17355", target, new Hosts(hosts, 20999)).run(),
                Status.WARNING,
                "port 20999",
                "spg99.compute.ports");
    }

    @Test
    void givenAnAddedBuild_whenItIsOlderThanTheBundleOrBroken_thenItIsNamed() throws IOException {
        Path builds = Files.createDirectories(directory.resolve("builds"));
        BuildCheck check = new BuildCheck(node("compute", ""), new BuildDirectories(List.of(builds)));
        AddedBuild added = new AddedBuild("17-icu78-lz4", "17.9", Path.of("/opt/postgres"), Set.of(), Optional.empty());

        String bundled = PostgresBinaries.bundledVersion();
        assertFinds(
                List.of(check.checkVersion(added)),
                Status.WARNING,
                "17-icu78-lz4 in /opt/postgres is PostgreSQL 17.9, which is older than the bundled " + bundled,
                bundled + " or newer of Debian 13's or PGDG's package postgresql-17");
        assertEquals(
                Status.OK,
                check.checkVersion(new AddedBuild(added.name(), bundled, added.home(), Set.of(), Optional.empty()))
                        .status());
        assertFinds(
                List.of(check.checkVersion(
                        new AddedBuild("18-icu78-lz4", "18.6", added.home(), Set.of(), Optional.empty()))),
                Status.WARNING,
                "lacks its security fixes",
                "PGDG's package postgresql-18, and run 'spg99 postgres add --version 18 /usr'");

        Files.createDirectory(builds.resolve(BuildDirectories.CLIENT + 18));
        assertEquals(List.of(), check.run());
        Files.createDirectory(builds.resolve("emptied"));
        assertFinds(check.run(), Status.WARNING, "there is no PostgreSQL 17", "repair");
    }

    @Test
    void givenATakenPort_whenChecked_thenItIsAProblemUnlessTheNodeRuns() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CheckedNode target = node(
                    "compute",
                    "address.advertise = 127.0.0.1, status.port = 0, cluster.port = " + taken.getLocalPort());
            PortCheck check = new PortCheck(target, MachineNetwork.SYSTEM);
            assertFinds(check.run(), Status.PROBLEM, "in use", "spg99.cluster.port");
            try (NodeDirectory.Locked running = NodeDirectory.lock(target.data())) {
                assertEquals(target.data(), running.root());
                assertFinds(check.run(), Status.OK, "accepts connections", "");
            }
        }
    }

    @Test
    void givenAnotherClock_whenCompared_thenOnlyADifferenceBeyondTheRoundTripCounts() {
        Instant now = Instant.EPOCH;
        assertEquals(
                Status.OK,
                ClockCheck.compare("db2", now.plusSeconds(9), now, now.plusSeconds(20))
                        .status());
        assertFinds(
                List.of(ClockCheck.compare("db2", now.plusSeconds(9), now, now)), Status.WARNING, "9 s ahead", "NTP");
        assertFinds(
                List.of(ClockCheck.compare("db2", now.minusSeconds(600), now, now)),
                Status.PROBLEM,
                "600 s behind",
                "NTP");
    }

    @Test
    void givenAPeersStatusPort_whenAsked_thenItsDateHeaderIsCompared() throws IOException {
        HttpServer peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        peer.createContext("/health", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        peer.start();
        try {
            Clock late = Clock.offset(Clock.systemUTC(), Duration.ofHours(-1));
            ClockCheck check =
                    new ClockCheck("127.0.0.1:17355", peer.getAddress().getPort(), late);
            assertFinds(check.run(), Status.PROBLEM, "ahead of this one", "NTP");
        } finally {
            peer.stop(0);
        }
    }

    @Test
    void givenADisk_whenChecked_thenNothingStaysAndItsFaultsAreNamed() throws IOException {
        CheckedNode target = node("safekeeper", "address.advertise = db1");
        Path data = Files.createDirectory(target.data());
        DiskCheck check = new DiskCheck(target);
        assertFinds(check.run(), Status.OK, "fsync work", "");
        try (Stream<Path> left = Files.list(data)) {
            assertEquals(List.of(), left.toList());
        }
        assertFinds(check.durability(data, "tmpfs").stream().toList(), Status.PROBLEM, "a reboot loses", "on a disk");
        assertFinds(List.of(check.space(data, 1 << 29)), Status.PROBLEM, "only 0.5 GiB", "enlarge");
        Files.writeString(data.resolve("notes.txt"), "");
        assertFinds(check.run(), Status.PROBLEM, "do not belong to SPG99", "spg99.node.data");
    }

    @Test
    void givenCertificates_whenChecked_thenTheirEndAndAMissingNameAreFound() throws IOException {
        CheckedNode target = node("control, gateway", "address.advertise = db1, gateway.public = \"db.example:6432\"");
        Clock clock = Clock.systemUTC();
        PlatformPki.open(Files.createDirectory(target.data()).resolve("pki"), clock)
                .gatewayServer(List.of("db1"));
        assertFinds(new CertificateCheck(target, clock).run(), Status.WARNING, "does not name db.example", "restart");
        assertFinds(
                new CertificateCheck(target, Clock.offset(clock, Duration.ofDays(720))).run(),
                Status.WARNING,
                "gateway-server expires",
                "restart");
        assertFinds(
                new CertificateCheck(target, Clock.offset(clock, Duration.ofDays(740))).run(),
                Status.PROBLEM,
                "gateway-server expired",
                "restart");
    }

    @Test
    void givenTheOperatorsCertificate_whenItHasExpired_thenItIsAProblem(@TempDir Path other) throws IOException {
        Clock clock = Clock.systemUTC();
        PlatformPki.open(other, clock).gatewayServer(List.of("db1"));
        var files = PlatformPki.files(other, PlatformPki.GATEWAY_SERVER);
        CheckedNode target = node(
                "control, gateway",
                "address.advertise = db1, tls.certificate = \"%s\", tls.key = \"%s\""
                        .formatted(files.certificate(), files.key()));

        assertFalse(CheckResult.anyProblem(new CertificateCheck(target, clock).run()));
        assertFinds(
                new CertificateCheck(target, Clock.offset(clock, Duration.ofDays(740))).run(),
                Status.PROBLEM,
                "the certificate of spg99.tls expired",
                "replace its files");
    }

    @Test
    void givenACheckThatHangs_whenItsTimeIsOver_thenItIsAProblem() {
        DoctorCheck hanging = new DoctorCheck() {
            @Override
            public String name() {
                return "hanging";
            }

            @Override
            public List<CheckResult> run() throws IOException {
                try {
                    new CountDownLatch(1).await();
                    return List.of();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
        };
        assertFinds(Doctor.run(List.of(hanging), Duration.ZERO), Status.PROBLEM, "did not end", "does not answer");
    }
}
