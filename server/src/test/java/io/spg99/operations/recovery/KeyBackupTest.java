package io.spg99.operations.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.catalog.secret.PlatformKeyRows.Fingerprints;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.pki.CertificateRecords;
import io.spg99.operations.pki.CertificateRecordsFile;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.postgres.wal.Lsn;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.site.RecoverySite;
import io.spg99.snapshot.backup.CopyRecords.CompletePass;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The parts of {@code backup keys} and {@code recover} that need no PostgreSQL, on a real data directory. */
class KeyBackupTest {

    private static final String WORDS = " correct horse ";

    private static final Passphrase GIVEN = new Passphrase(Optional.empty(), Optional.of(WORDS), Optional.empty());

    @TempDir
    private Path directory;

    private final List<String> said = new ArrayList<>();
    private Path data;
    private Path file;

    @BeforeEach
    void makePlatform() throws IOException {
        data = directory.resolve("data");
        file = directory.resolve("platform.keys");
        try (NodeDirectory platform = NodeDirectory.open(NodeDirectory.lock(data), false)) {
            platform.secret(NodeDirectory.MASTER_KEY, 32);
            platform.apiKey();
            PlatformPki.open(platform.pki(), Clock.systemUTC());
        }
    }

    private static PlatformSite dev(Path data) {
        return RecoverySite.of(Optional.of(data), Optional.empty());
    }

    private PlatformSite configured(String settings) throws IOException {
        return RecoverySite.of(
                Optional.empty(), Optional.of(Files.writeString(directory.resolve("node.conf"), settings)));
    }

    private static Passphrase typed(String... lines) {
        Iterator<String> typing = List.of(lines).iterator();
        return new Passphrase(Optional.empty(), Optional.empty(), Optional.of(prompt -> typing.next()));
    }

    private static void assertRefused(String hint, Executable call) {
        String message = assertThrows(UserError.class, call).toString();
        assertTrue(message.contains(hint), message);
    }

    private PlatformRecovery open(PlatformSite site, Map<String, String> bucket) throws IOException {
        Files.writeString(
                file,
                KeyFile.encrypt(PlatformKeys.read(data, bucket), WORDS, new KeyFile.Cost(8, 1, 1), new Random(1)));
        return PlatformRecovery.open(site, file, GIVEN, false, said::add);
    }

    private static void putPlatform(Path data, String id) throws IOException {
        Files.createFile(
                Files.createDirectories(data.resolve("objects/system/" + id)).resolve("begin"));
    }

    @Test
    void theFileIsPrivate_isNotReplacedByAccident_andRestoresTheSameKeys() throws IOException {
        KeyBackup.write(dev(data), file, GIVEN, false, said::add);

        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        assertRefused("--force", () -> KeyBackup.write(dev(data), file, GIVEN, false, said::add));
        assertRefused("not a regular file", () -> KeyBackup.write(dev(data), data, GIVEN, true, said::add));
        assertRefused("has no keys", () -> KeyBackup.write(dev(directory), file, GIVEN, true, said::add));
        Path other = directory.resolve("other");
        try (NodeDirectory restored = NodeDirectory.open(NodeDirectory.lock(other), false)) {
            KeyFile.parse("f", Files.readString(file)).decrypt(WORDS).restore(restored.root());
        }
        assertEquals(PlatformKeys.read(data, Map.of()), PlatformKeys.read(other, Map.of()));
    }

    @Test
    void aRotatedMasterKeyIsSavedWithThePlatformsId_andOnlyTheCatalogsKeysAreCurrent() throws IOException {
        PlatformKeys first = PlatformKeys.read(data, Map.of());
        StoredMasterKey next = new StoredMasterKey(first.platform(), new byte[32]);
        Path pending = Files.writeString(data.resolve("secrets/master.next.key"), next.text());
        assertRefused("being rotated", () -> PlatformKeys.read(data, Map.of()));
        Files.move(pending, data.resolve("secrets/master.key"), StandardCopyOption.REPLACE_EXISTING);

        PlatformKeys second = PlatformKeys.read(data, Map.of());

        assertEquals(first.platform(), second.platform());
        Fingerprints never = new Fingerprints(Optional.empty(), Optional.empty());
        Fingerprints rotated = new Fingerprints(Optional.of(next.fingerprint()), Optional.empty());
        assertEquals(List.of(), first.differences(never));
        assertEquals(List.of(), second.differences(rotated));
        assertEquals(1, second.differences(never).size());
        assertEquals(
                2,
                first.differences(new Fingerprints(rotated.masterKey(), Optional.of("another")))
                        .size());
    }

    @Test
    void givenACatalogThatNamesTheKeyButHasSecretsOfAnother_thenTheKeyFileIsRefusedUnlessThatIsAccepted()
            throws IOException {
        String key = StoredMasterKey.parse(PlatformKeys.read(data, Map.of()).masterKey())
                .fingerprint();
        Fingerprints catalog = new Fingerprints(Optional.of(key), Optional.empty());
        PlatformRecovery recovery = open(dev(data), Map.of());

        recovery.checkKeys(catalog, 0, Optional.empty());
        assertRefused("keep the earlier key file", () -> recovery.checkKeys(catalog, 1, Optional.empty()));
        assertEquals(List.of(), said);

        recovery.withOutdatedKeys().checkKeys(catalog, 1, Optional.empty());
        assertTrue(said.getFirst().contains("spg99 tenant rotate"), said::toString);
    }

    @Test
    void givenACopyFromBeforeARotation_thenTheRefusalNamesTheTimeOfTheKeyFileThatFits() throws IOException {
        Fingerprints catalog = new Fingerprints(Optional.of("the key before the rotation"), Optional.empty());
        Optional<CompletePass> pass = Optional.of(new CompletePass(Lsn.ZERO, Instant.parse("2030-01-01T00:00:00Z")));
        PlatformRecovery recovery = open(dev(data), Map.of());

        assertRefused("was current at 2030-01-01 00:00:00.000 UTC", () -> recovery.checkKeys(catalog, 0, pass));
    }

    @Test
    void theBucketsPlaceIsSaved_butNotItsCredentials() throws IOException {
        PlatformSite site =
                configured("spg99.object-storage { kind = s3, s3 { bucket = b, access-key = k, secret-key = s } }");

        assertEquals("b", site.bucketSettings().get("spg99.object-storage.s3.bucket"));
        assertFalse(site.bucketSettings().toString().contains("-key"));
    }

    @Test
    void aPassphraseLosesWhatEditorsAdd_andIsTypedTwice() throws IOException {
        Path saved = Files.writeString(directory.resolve("passphrase"), "\uFEFF" + WORDS + "\r\n\r\n");

        assertEquals(WORDS, new Passphrase(Optional.of(saved), Optional.of("other"), Optional.empty()).choose());
        assertEquals(WORDS, typed(WORDS, WORDS).choose());
        assertRefused("differ", typed(WORDS, "something else")::choose);
        assertRefused("at least 8", typed("short")::choose);
        assertRefused("not valid text", typed("caf\uFFFD au lait")::read);
        assertRefused(Passphrase.VARIABLE, new Passphrase(Optional.empty(), Optional.empty(), Optional.empty())::read);
    }

    @Test
    void givenTheWrongBucket_thenRecoverSaysWhichMistakeItIs_andCreatesNothing() throws IOException {
        Path empty = directory.resolve("empty");
        PlatformRecovery recovery = open(dev(empty), Map.of("spg99.object-storage.s3.bucket", "prod"));

        assertRefused("is empty", recovery::check);
        assertRefused("spg99.object-storage.s3.bucket = \"prod\"", () -> recovery.recover(false, () -> true));
        assertFalse(Files.exists(empty));
        putPlatform(empty, "ab".repeat(16));
        assertRefused("another platform", recovery::check);
    }

    @Test
    void givenADirectoryOrANodeThatMustNotBeRecovered_thenItIsRefused() throws IOException {
        putPlatform(data, PlatformKeys.read(data, Map.of()).platform().value());
        PlatformRecovery recovery = open(dev(data), Map.of());

        Files.createDirectories(data.resolve("safekeepers/sk2/timelines/any"));
        assertRefused("still has a Safekeeper's WAL", () -> recovery.recover(true, () -> true));
        Files.writeString(data.resolve("secrets/master.key"), "AQID");
        assertRefused("keys of another platform", () -> recovery.recover(true, () -> true));
        PlatformRecovery gateway = open(configured("spg99.node.roles = [gateway]"), Map.of());
        assertRefused("only the first machine", () -> gateway.recover(true, () -> true));
        PlatformSite ownCatalog = configured("spg99.catalog.url = \"postgres://localhost/catalog\"");
        assertRefused("spg99.catalog.url", () -> open(ownCatalog, Map.of()));
    }

    @Test
    void withoutAKeyFile_theRemainingKeysStay_andTheOthersAreNewButNameTheSamePlatform() throws IOException {
        PlatformKeys lost = PlatformKeys.read(data, Map.of());
        Path empty = directory.resolve("empty");

        PlatformKeys made = PlatformKeys.remainingOrNew(empty, lost.platform());

        assertFalse(Files.exists(empty));
        assertEquals(lost.platform(), made.platform());
        assertNotEquals(lost.masterKey(), made.masterKey());
        made.restore(empty);
        assertEquals(made, PlatformKeys.remainingOrNew(empty, lost.platform()));
        assertEquals(lost, PlatformKeys.remainingOrNew(data, lost.platform()));
    }

    @Test
    void withoutAKeyFile_aBucketWithoutOnePlatformIsRefused_andSoIsTheDirectoryOfAnother() throws IOException {
        String other = "ab".repeat(16);
        Executable any = () -> PlatformRecovery.withoutKeyFile(dev(data), Optional.empty(), false, said::add);
        assertRefused("is empty", any);
        putPlatform(data, other);
        putPlatform(data, PlatformKeys.read(data, Map.of()).platform().value());
        assertRefused("--platform", any);

        PlatformRecovery chosen = PlatformRecovery.withoutKeyFile(dev(data), Optional.of(other), false, said::add);

        assertRefused("keys of another platform", () -> chosen.recover(true, () -> true));
    }

    @Test
    void theCertificatesOfARemovedNodeAreRevokedInARecoveredDirectory() throws IOException {
        long expires = Long.MAX_VALUE;
        CertificateRecords records = new CertificateRecords(
                Map.of(
                        BigInteger.ONE, new CertificateRecords.Holding("db1", 5, expires, false),
                        BigInteger.TWO, new CertificateRecords.Holding("db2", 5, expires, false)),
                Map.of("db2", 6L));

        KeptRevocations.restore(data, KeptRevocations.of(records));

        assertEquals(List.of("2"), Files.readAllLines(data.resolve("pki/revoked")));
        assertEquals(
                records.revoked(),
                new CertificateRecordsFile(data.resolve("pki")).read().revoked());
    }

    @Test
    void whenADirectoryEntersARecovery_thenItsCacheGoes_andEarlierProgramsRefuseIt() throws IOException {
        Path cached = Files.createDirectories(data.resolve("page-cache/chunk"));
        try (NodeDirectory node = NodeDirectory.open(NodeDirectory.lock(data), false)) {
            node.enterRecovery(0);
            assertTrue(Files.exists(cached));

            node.enterRecovery(2);
        }

        assertFalse(Files.exists(cached));
        assertEquals("2\n", Files.readString(data.resolve("pki").resolve(RecoveryNumber.FILE)));
        assertTrue(Files.readString(data.resolve("spg99.json")).contains("\"format\":2"));
        NodeDirectory.open(NodeDirectory.lock(data), false).close();
    }
}
