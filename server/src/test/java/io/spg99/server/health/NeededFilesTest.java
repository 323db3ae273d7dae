package io.spg99.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.health.Fault;
import io.spg99.operations.health.StartFileWatch;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.directory.FirstKeys;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.SettingsFile;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Health names each file without which a node of any role could not start again. */
@Slow.Cluster
class NeededFilesTest {

    private static final String NEEDS = "the next start of db1 needs ";
    private static final String MEMBER = "pki/" + TlsIdentity.MEMBER;

    @TempDir
    private Path directory;

    private Path data;
    private TimelineId platform;
    private StartFileWatch watch = new StartFileWatch("db1", List.of());

    @BeforeEach
    void makeDirectory() throws IOException {
        data = directory.resolve("data");
        try (NodeDirectory made = NodeDirectory.open(NodeDirectory.lock(data), false)) {
            platform = FirstKeys.ensure(made, line -> {}).platform();
            made.apiKey();
            made.keep(KeyPaths.SYSTEM_TIMELINE, HexFormat.of().parseHex(platform.value()));
            PlatformPki.open(made.pki(), Clock.systemUTC()).internal(TlsIdentity.MEMBER);
            RecoveryNumber.write(made.pki(), 12);
            RecoveryNumber.write(made.safekeeper("sk1"), 12);
        }
    }

    private void watch(NodeRole role, String more) throws IOException {
        Config own = SettingsFile.readNode(Files.writeString(
                directory.resolve("node.conf"), "spg99 { node.roles = [%s]\n%s }".formatted(role.word(), more)));
        TlsIdentity tls = PlatformPki.files(data.resolve("pki"), TlsIdentity.MEMBER);
        NodeSettings node = new NodeSettings(
                "db1",
                new MemberSettings(Set.of(role), "db1", "db1", 0, List.of(), Optional.of(tls), own, 12),
                data,
                data,
                List.of("sk1"),
                new NodeSettings.Doors(0, 0, "", 0),
                "5m",
                new NodeSettings.Secrets(new byte[0], "", platform));
        watch = new StartFileWatch(
                "db1", new NeededFiles(node, SettingsFile.withDefaults(own)).all(List.of(TlsIdentity.MEMBER)));
        assertEquals(List.of(), messages());
    }

    private List<String> messages() {
        watch.faults(Kind.NODE_FILE);
        return watch.faults(Kind.NODE_FILE).stream().map(Fault::message).toList();
    }

    private void assertNamed(String words) {
        assertEquals(List.of(NEEDS + words), messages());
    }

    private static byte[] cutInHalf(Path file) throws IOException {
        byte[] whole = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(whole, whole.length / 2));
        return whole;
    }

    private void assertEachIsNeeded(String... names) throws IOException {
        for (String name : names) {
            assertNeeded(data.resolve(name), name);
        }
    }

    private void assertNeeded(Path file, String name) throws IOException {
        byte[] whole = cutInHalf(file);
        assertNamed(name + ", which is damaged");
        Files.write(file, new byte[0]);
        assertNamed(name + ", which is damaged");
        Files.delete(file);
        assertNamed(name + ", which is missing");
        Files.write(file, whole);
        assertEquals(List.of(), messages());
    }

    @Test
    void aControlNodeNeedsItsKeys_butIssuesAMissingCertificateItself() throws IOException {
        watch(NodeRole.CONTROL, "");

        assertEachIsNeeded("spg99.json", "secrets/master.key", "pki/ca.crt", "pki/ca.key", MEMBER + ".key");
        assertNeeded(directory.resolve("node.conf"), "its settings file");

        cutInHalf(data.resolve(MEMBER + ".crt"));
        assertNamed(MEMBER + ".crt, which is damaged");
        Files.delete(data.resolve(MEMBER + ".crt"));
        cutInHalf(data.resolve("secrets/api.key"));
        assertNamed("secrets/api.key, which is damaged");
    }

    @Test
    void anotherNodeNeedsWhatItsJoinHasGivenIt() throws IOException {
        Files.delete(data.resolve("secrets/master.key"));
        Files.delete(data.resolve("pki/ca.key"));
        watch(NodeRole.GATEWAY, "");

        assertEachIsNeeded("secrets/system.timeline", "pki/recovery", MEMBER + ".crt", MEMBER + ".pk8");

        Files.writeString(data.resolve("pki/revoked"), "1\n\0\0");
        assertNamed("pki/revoked, which is damaged");
    }

    @Test
    void aSafekeeperWithWalNeedsItsMembership() throws IOException {
        watch(NodeRole.SAFEKEEPER, "");
        assertEachIsNeeded("safekeepers/sk1/recovery");

        Files.createDirectories(data.resolve("safekeepers/sk1/timelines/a"));
        Path file = Files.writeString(data.resolve("safekeepers/sk1/store.json"), "{\"format\":1,");
        assertNamed("safekeepers/sk1/store.json, which is damaged");
        Files.delete(file);
        assertNamed("safekeepers/sk1/store.json, which is missing");
    }

    @Test
    void aKeyOfAnotherCertificateIsNamed_butNotAtOnceAndNotDuringARenewal() throws IOException {
        watch(NodeRole.PAGESERVER, "");
        TlsIdentity next =
                PlatformPki.open(data.resolve("pki"), Clock.systemUTC()).internal("next");

        Files.copy(next.keyDer(), data.resolve(MEMBER + ".pk8"), StandardCopyOption.REPLACE_EXISTING);

        assertEquals(List.of(), watch.faults(Kind.NODE_FILE));
        assertNamed(MEMBER + ".pk8, which does not fit " + MEMBER + ".crt");
        Files.copy(next.certificate(), data.resolve(MEMBER + ".crt.next"));
        assertEquals(List.of(), messages());
    }

    @Test
    void theFilesThatSettingsNameAreNeeded() throws IOException {
        TlsIdentity own =
                PlatformPki.open(directory.resolve("own"), Clock.systemUTC()).gatewayServer(List.of());
        Path secret = Files.writeString(directory.resolve("secret"), "s");
        watch(NodeRole.CONTROL, """
                tls { certificate = "%s", key = "%s" }
                object-storage { kind = s3, s3 { bucket = pages, ca-file = "%s" } }
                sign-in.providers.company { issuer = "https://id.example.com", client-id = a, client-secret-file = "%s" }
                """.formatted(own.certificate(), own.key(), own.ca(), secret));

        assertNeeded(own.ca(), "the file of spg99.object-storage.s3.ca-file");
        assertNeeded(secret, "the file of spg99.sign-in.providers.company.client-secret-file");
        cutInHalf(own.key());
        assertTrue(messages().toString().contains("does not fit the file of spg99.tls.key"), messages()::toString);
        Files.delete(own.key());
        assertNamed("the file of spg99.tls.key, which is missing");
    }
}
