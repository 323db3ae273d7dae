package io.spg99.operations.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.operations.files.CopyKeysFile;
import io.spg99.operations.files.SavedKeysFile;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.site.CopyTarget;
import io.spg99.server.site.RecoverySite;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What {@code backup keys}, {@code backup copy} and {@code recover} do with bucket keys, without PostgreSQL. */
class SavedBucketKeysTest {

    private static final Passphrase GIVEN =
            new Passphrase(Optional.empty(), Optional.of("correct horse"), Optional.empty());

    private final BucketKeys first = BucketKeys.generate();
    private final BucketKeys both = first.withNewKey();
    private final String second = both.fingerprints().getLast();
    private final List<String> said = new ArrayList<>();

    @TempDir
    private Path directory;

    private Path data;
    private Path keyFile;
    private PlatformKeys plain;

    @BeforeEach
    void makePlatform() throws IOException {
        data = directory.resolve("data");
        keyFile = directory.resolve("bucket.keys");
        try (NodeDirectory platform = NodeDirectory.open(NodeDirectory.lock(data), false)) {
            platform.secret(NodeDirectory.MASTER_KEY, 32);
            platform.apiKey();
            PlatformPki.open(platform.pki(), Clock.systemUTC());
        }
        plain = PlatformKeys.read(data, Map.of());
    }

    private PlatformSite site(String settings) throws IOException {
        return RecoverySite.of(
                Optional.of(data), Optional.of(Files.writeString(directory.resolve("dev.conf"), settings)));
    }

    private PlatformSite withKeyFile(String more) throws IOException {
        return site("spg99.object-storage.key-file = \"%s\"\n%s".formatted(keyFile, more));
    }

    private void write(BucketKeys keys, String name) throws IOException {
        new EncryptedStore(new LocalObjectStore(data.resolve("objects")), KeySource.of(keys, "the test"))
                .putIfAbsent("system/" + plain.platform() + "/" + name, new byte[0]);
    }

    private PlatformKeys saved(BucketKeys keys) {
        return plain.with(Optional.of(keys), Optional.empty());
    }

    private static void assertRefused(String hint, Executable call) {
        String message = assertThrows(UserError.class, call).toString();
        assertTrue(message.contains(hint), message);
    }

    @Test
    void theKeysOfTheBucketAndOfTheCopyAreSaved_andCanBeWrittenAgain() throws IOException {
        write(first, "begin");
        BucketKeyChanges.create(keyFile, both);
        BucketKeys ofCopy = BucketKeys.generate();
        BucketKeyChanges.create(directory.resolve("copy.keys"), ofCopy);
        Path file = directory.resolve("platform.keys");

        KeyBackup.write(
                withKeyFile("spg99.backup.key-file = \"%s\"".formatted(directory.resolve("copy.keys"))),
                file,
                GIVEN,
                false,
                said::add);

        assertEquals(List.of(first.primary(), second, ofCopy.primary()), SavedKeysFile.read(data));
        KeyBackup.restoreBucketKeys(file, GIVEN, false, directory.resolve("one"));
        KeyBackup.restoreBucketKeys(file, GIVEN, true, directory.resolve("other"));
        assertEquals(both, BucketKeyChanges.read(directory.resolve("one")));
        assertEquals(ofCopy, BucketKeyChanges.read(directory.resolve("other")));
        assertRefused("exists", () -> BucketKeyChanges.create(keyFile, first));
    }

    @Test
    void withoutSavedKeys_anEncryptedBucketNeedsTheFileOfANode() throws IOException {
        write(first, "begin");
        Executable recover = () -> PlatformRecovery.withoutKeyFile(withKeyFile(""), Optional.empty(), false, said::add);
        assertRefused("no new key can replace that", recover);
        BucketKeyChanges.create(keyFile, BucketKeys.generate());
        assertRefused("no new key can replace that", recover);

        Files.delete(keyFile);
        BucketKeyChanges.create(keyFile, first);

        assertEquals(Optional.of(first), RecoveryKeys.ofNode(withKeyFile("")).keys());
    }

    @Test
    void givenKeysThatDoNotOpenTheBucket_thenNoFileIsSaved() throws IOException {
        write(both.using(second), "begin");
        Path file = directory.resolve("platform.keys");

        assertRefused("no keys are given", () -> KeyBackup.write(site(""), file, GIVEN, false, said::add));
        assertRefused("does not exist", () -> KeyBackup.write(withKeyFile(""), file, GIVEN, false, said::add));
        BucketKeyChanges.create(keyFile, first);
        assertRefused(second, () -> KeyBackup.write(withKeyFile(""), file, GIVEN, false, said::add));

        assertFalse(Files.exists(file));
        assertEquals(List.of(), SavedKeysFile.read(data));
    }

    @Test
    void givenABucketThatCannotBeChecked_thenAnEncryptedPlatformIsNotSavedWithoutItsBucketKeys() throws IOException {
        SavedKeysFile.add(data, first.fingerprints());
        Path file = directory.resolve("platform.keys");

        assertRefused(first.primary(), () -> KeyBackup.write(site(""), file, GIVEN, false, said::add));

        assertFalse(Files.exists(file));
    }

    @Test
    void givenAForgottenSettingOfTheCopy_thenTheFileThatHasItsKeysIsNotReplaced() throws IOException {
        write(first, "begin");
        BucketKeyChanges.create(keyFile, first);
        BucketKeys ofCopy = BucketKeys.generate();
        BucketKeyChanges.create(directory.resolve("copy.keys"), ofCopy);
        String setting = "spg99.backup.key-file = \"%s\"".formatted(directory.resolve("copy.keys"));
        Path file = directory.resolve("platform.keys");
        KeyBackup.write(withKeyFile(setting), file, GIVEN, true, said::add);
        String before = Files.readString(file);

        assertRefused(ofCopy.primary(), () -> KeyBackup.write(withKeyFile(""), file, GIVEN, true, said::add));
        assertEquals(before, Files.readString(file));

        KeyBackup.write(withKeyFile(""), directory.resolve("other.keys"), GIVEN, true, said::add);
        assertTrue(said.getLast().contains("lacks the bucket key " + ofCopy.primary()), said::toString);
    }

    @Test
    void givenSavedKeysThatLackAKey_thenTheNodesFileHelpsOnlyOnRequest() throws IOException {
        write(both.using(second), "begin");
        BucketKeyChanges.create(keyFile, both);

        assertRefused("has no bucket keys. Nothing is damaged", () -> RecoveryKeys.find(withKeyFile(""), plain, false));
        assertRefused(second, () -> RecoveryKeys.find(withKeyFile(""), saved(first), false));
        assertEquals(
                Optional.of(both.using(second)),
                RecoveryKeys.find(withKeyFile(""), saved(first), true).keys());
    }

    @Test
    void givenKeysThatWereSavedBeforeTheirUse_thenARecoveryWritesTheFileWithTheNewKeyInUse() throws IOException {
        write(first, "begin");
        // The store may be a copy whose last pass came before the rotation.
        assertEquals(
                Optional.of(both.using(second)),
                RecoveryKeys.find(site(""), saved(both), false).keys());
        write(both.using(second), "created");

        assertRefused(
                "set spg99.object-storage.key-file",
                RecoveryKeys.find(site(""), saved(both), false)::requireFittingSettings);
        RecoveryKeys found = RecoveryKeys.find(withKeyFile(""), saved(both), false);
        BucketKeyChanges.create(keyFile, first);
        assertRefused("lacks the bucket key " + second, found::requireFittingSettings);
        Files.delete(keyFile);
        found.requireFittingSettings();
        found.restoreFile();

        assertEquals(both.using(second), BucketKeyChanges.read(keyFile));
    }

    @Test
    void givenAPlainCopyOfAnEncryptedPlatform_thenItIsRecoveredOnlyWithoutTheSetting() throws IOException {
        new LocalObjectStore(data.resolve("objects")).putIfAbsent("system/" + plain.platform() + "/begin", new byte[0]);

        RecoveryKeys.find(site(""), saved(first), false).requireFittingSettings();
        assertRefused(
                "is not encrypted", RecoveryKeys.find(withKeyFile(""), saved(first), false)::requireFittingSettings);
    }

    @Test
    void givenARecoveryFromACopyWithOtherKeysOrNone_thenTheKeysOfTheLostBucketAreNotAskedForAgain() throws IOException {
        BucketKeys ofCopy = BucketKeys.generate();
        PlatformKeys saved = plain.with(Optional.of(both), Optional.of(ofCopy));

        new RecoveryKeys(site(""), Optional.empty()).noteSaved(saved(both));
        assertEquals(List.of(), SavedKeysFile.read(data));
        new RecoveryKeys(site(""), Optional.of(ofCopy)).noteSaved(saved);
        assertEquals(ofCopy.fingerprints(), SavedKeysFile.read(data));
        new RecoveryKeys(site(""), Optional.of(both.withNewKey())).noteSaved(saved);
        assertEquals(saved.bucketKeyFingerprints(), SavedKeysFile.read(data));
    }

    @Test
    void aCopyHasTheKeysOfItsSource_orItsOwn_orNone() throws IOException {
        BucketKeyChanges.create(keyFile, first);
        BucketKeys own = BucketKeys.generate();
        BucketKeyChanges.create(directory.resolve("copy.keys"), own);
        String setting = "spg99.backup.key-file = \"%s\"".formatted(directory.resolve("copy.keys"));

        assertEquals(List.of(first.primary()), keysOfCopy(withKeyFile(""), "same"));
        assertEquals(List.of(own.primary()), keysOfCopy(withKeyFile(setting), "own"));
        assertEquals(List.of(own.primary()), keysOfCopy(site(setting), "of-plain"));
        assertEquals(List.of(), keysOfCopy(withKeyFile("spg99.backup.key-file = none"), "plain"));
        String refusal = assertThrows(IOException.class, () -> keysOfCopy(site(""), "own"))
                .toString();
        assertTrue(refusal.contains("set spg99.backup.key-file"), refusal);
    }

    @Test
    void aRetiredKeyCannotBeUsedAgain() throws IOException {
        BucketKeyChanges.create(keyFile, both.using(second));

        assertRefused("is retired", () -> BucketKeyChanges.use(keyFile, first.primary()));

        assertEquals(second, BucketKeyChanges.use(keyFile, second).primary());
    }

    @Test
    void givenAForgottenSettingOfTheCopy_thenAPassNamesItsVariable() throws IOException {
        BucketKeyChanges.create(keyFile, first);
        BucketKeyChanges.create(directory.resolve("copy.keys"), BucketKeys.generate());
        keysOfCopy(withKeyFile("spg99.backup.key-file = \"%s\"".formatted(directory.resolve("copy.keys"))), "own");
        keysOfCopy(withKeyFile("spg99.backup.key-file = none"), "plain");

        PlatformSite forgotten = withKeyFile("");
        assertRefused(
                "name their file in SPG99_BACKUP_KEY_FILE",
                () -> copy(forgotten, "own").requireTargetFor(plain.platform()));
        assertRefused(
                "set SPG99_BACKUP_KEY_FILE or spg99.backup.key-file to none",
                () -> copy(forgotten, "plain").requireTargetFor(plain.platform()));
    }

    private BackupCopy copy(PlatformSite site, String name) throws IOException {
        return new BackupCopy(
                site,
                CopyTarget.of(site, directory.resolve(name).toString()),
                Optional.empty(),
                Duration.ZERO,
                Duration.ZERO,
                said::add);
    }

    @Test
    void aPassNotesForHealthTheKeysThatOnlyItsCopyHas() throws IOException {
        BackupCopy copy = copy(site(""), "copy");

        copy.reportOwnKeys(both.fingerprints(), first.fingerprints());
        assertEquals(List.of(second), CopyKeysFile.read(data));
        assertTrue(said.toString().contains("the copy needs the bucket key " + second), said::toString);

        copy.reportOwnKeys(first.fingerprints(), first.fingerprints());
        assertEquals(List.of(), CopyKeysFile.read(data));
    }

    private List<String> keysOfCopy(PlatformSite site, String name) throws IOException {
        try (PlatformSite.Bucket copy =
                CopyTarget.of(site, directory.resolve(name).toString()).write(List.of())) {
            copy.objects().putIfAbsent("backup/platform/a", new byte[0]);
            return copy.checkKeys();
        }
    }
}
