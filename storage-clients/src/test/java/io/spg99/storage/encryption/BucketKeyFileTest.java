package io.spg99.storage.encryption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.KeysetHandle;
import com.google.crypto.tink.RegistryConfiguration;
import com.google.crypto.tink.TinkJsonProtoKeysetFormat;
import com.google.crypto.tink.aead.PredefinedAeadParameters;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BucketKeyFileTest {

    private final BucketKeys keys = BucketKeys.generate();

    @TempDir
    private Path directory;

    private static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    @Test
    void aNewFileIsPrivateAndReplacesNone_andAChangeKeepsItsLinkAndItsMode() throws IOException {
        Path path = directory.resolve("bucket.keys");
        new BucketKeyFile(path).create(keys);
        assertEquals("rw-------", mode(path));
        assertThrows(FileAlreadyExistsException.class, () -> new BucketKeyFile(path).create(BucketKeys.generate()));
        assertEquals(keys, new BucketKeyFile(path).keys());

        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-r-----"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), path);
        BucketKeys more = keys.withNewKey();
        new BucketKeyFile(link).replace(more);

        assertEquals(more, new BucketKeyFile(path).keys());
        assertEquals("rw-r-----", mode(path));
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(List.of(path, link), files.sorted().toList());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void givenAFileFromAnotherEditor_thenItHasTheSameKeys(String charset) throws IOException {
        Path path = Files.writeString(
                directory.resolve("f"), "\uFEFF" + keys.secretText() + "\r\n\r\n", Charset.forName(charset));

        assertEquals(keys, new BucketKeyFile(path).keys());
    }

    @Test
    void givenAnyChangedCharacter_thenTheFileIsRefusedOrHasAnotherFingerprintOrStillDecrypts() throws IOException {
        Random random = Seed.random();
        String text = keys.secretText();
        byte[] message = keys.encrypt(new byte[1], new byte[0]);
        Path path = directory.resolve("f");
        for (int at = 0; at < text.length(); at++) {
            Files.writeString(path, text.substring(0, at) + (char) random.nextInt('0', 'z') + text.substring(at + 1));
            try {
                BucketKeys read = new BucketKeyFile(path).keys();
                assertEquals(
                        read.equals(keys), read.decrypt(message, new byte[0]).isPresent(), "at " + at);
            } catch (BucketKeyException e) {
                assertEquals(path + " is damaged, or is not a file of 'spg99 bucket-key'", e.reason());
                assertEquals(null, e.getCause());
            }
        }
    }

    @Test
    void aKeysetOfAnotherCipherIsRefused() throws GeneralSecurityException {
        KeysetHandle other = KeysetHandle.generateNew(PredefinedAeadParameters.AES256_GCM, RegistryConfiguration.get());

        assertEquals(
                Optional.empty(),
                BucketKeys.parse(TinkJsonProtoKeysetFormat.serializeKeyset(
                        other, RegistryConfiguration.get(), InsecureSecretKeyAccess.get())));
    }

    @Test
    void keysCanBeMergedUpToTheLimit_andShowNoSecret() throws IOException {
        BucketKeys other = BucketKeys.generate();
        BucketKeys merged = keys.withKeysOf(other).withKeysOf(other);
        assertEquals(List.of(keys.primary(), other.primary()), merged.fingerprints());
        assertEquals(keys.primary(), merged.primary());
        assertNotEquals(merged, merged.using(other.primary()));
        assertTrue(merged.decrypt(other.encrypt(new byte[1], new byte[0]), new byte[0])
                .isPresent());
        assertFalse(merged.toString().contains("value"));

        BucketKeys most = Stream.iterate(keys, BucketKeys::withNewKey)
                .skip(BucketKeys.MOST_KEYS - 1)
                .findFirst()
                .orElseThrow();
        BucketKeyFile file = new BucketKeyFile(directory.resolve("f"));
        file.create(most);
        assertEquals(most, file.keys());
        assertThrows(IllegalArgumentException.class, most::withNewKey);
    }
}
