package io.spg99.operations.recovery;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.input.UserError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.text.Normalizer;
import java.util.Base64;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.generators.Argon2BytesGenerator;
import org.bouncycastle.crypto.params.Argon2Parameters;

/**
 * The encrypted form of {@link PlatformKeys}. It is Base64 between two marker lines, so that it can be pasted into a
 * password manager. The bytes are:
 *
 * <pre>
 * version (1)  memory in KiB (4)  passes (1)  lanes (1)  salt (16)  nonce (12)   the header, which is authenticated
 * JSON in AES-256-GCM, with the tag                                               the key is from Argon2id
 * CRC-32C of all that (4)                                   tells a damaged file from a wrong passphrase
 * </pre>
 */
final class KeyFile {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String BEGIN = "-----BEGIN SPG99 KEYS-----";
    private static final String END = "-----END SPG99 KEYS-----";
    private static final int LINE = 64;

    /** An unencrypted platform's file has this version, which an earlier release can read. */
    private static final byte PLAIN_VERSION = 1;

    /** In this version, the JSON also has bucket keys. */
    private static final byte VERSION = 2;

    private static final int SALT_BYTES = 16;
    private static final int NONCE_BYTES = 12;
    private static final int KEY_BYTES = 32;
    private static final int TAG_BYTES = 16;
    private static final int HEADER_BYTES = 1 + Integer.BYTES + 1 + 1 + SALT_BYTES + NONCE_BYTES;

    /** The parameters of Argon2id. */
    record Cost(int memoryKib, int passes, int lanes) {

        /** The choice of RFC 9106 for machines that cannot spare 2 GiB. */
        static final Cost DEFAULT = new Cost(64 << 10, 3, 4);

        /** A file must not make its reader run out of memory, or compute for minutes. */
        boolean isBounded() {
            return lanes >= 1
                    && lanes <= 16
                    && passes >= 1
                    && passes <= 16
                    && memoryKib >= 8 * lanes
                    && memoryKib <= 512 << 10;
        }
    }

    private final String name;
    private final byte[] header = new byte[HEADER_BYTES];
    private final byte[] encrypted;

    private KeyFile(String name, ByteBuffer bytes) {
        this.name = name;
        this.encrypted = new byte[bytes.remaining() - HEADER_BYTES];
        bytes.get(header).get(encrypted);
    }

    static String encrypt(PlatformKeys keys, String passphrase, Cost cost, RandomGenerator random) throws IOException {
        byte[] saltAndNonce = new byte[SALT_BYTES + NONCE_BYTES];
        random.nextBytes(saltAndNonce);
        byte[] header = ByteBuffer.allocate(HEADER_BYTES)
                .put(keys.keysets().isEmpty() ? PLAIN_VERSION : VERSION)
                .putInt(cost.memoryKib())
                .put((byte) cost.passes())
                .put((byte) cost.lanes())
                .put(saltAndNonce)
                .array();
        byte[] encrypted;
        try {
            encrypted = cipher(Cipher.ENCRYPT_MODE, header, passphrase).doFinal(JSON.writeValueAsBytes(keys));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has AES-GCM", e);
        }
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + encrypted.length + Integer.BYTES);
        bytes.put(header).put(encrypted).putInt(checksum(bytes.array()));
        return "%s\n%s\n%s\n"
                .formatted(BEGIN, Base64.getMimeEncoder(LINE, new byte[] {'\n'}).encodeToString(bytes.array()), END);
    }

    /**
     * Checks all that can be checked without the passphrase. Text around the marker lines and white space are ignored.
     *
     * @param name of the file, for messages
     * @throws UserError if it is no key file, is damaged, or is of a newer version
     */
    static KeyFile parse(String name, String text) {
        int begin = text.indexOf(BEGIN);
        if (begin < 0) {
            throw new UserError("%s is not a key file: give the file that 'spg99 backup keys' wrote".formatted(name));
        }
        int end = text.indexOf(END, begin + BEGIN.length());
        if (end < 0) {
            throw damaged(name, "its last line is missing");
        }
        byte[] bytes;
        try {
            bytes = Base64.getDecoder()
                    .decode(text.substring(begin + BEGIN.length(), end).replaceAll("\\s", ""));
        } catch (IllegalArgumentException e) {
            throw damaged(name, "it is not valid Base64");
        }
        int length = bytes.length - Integer.BYTES;
        if (length < HEADER_BYTES + TAG_BYTES || ByteBuffer.wrap(bytes).getInt(length) != checksum(bytes)) {
            throw damaged(name, "its checksum does not match");
        }
        if (bytes[0] != PLAIN_VERSION && bytes[0] != VERSION) {
            throw new UserError("%s was written by a newer version of SPG99 (format %d): use that version"
                    .formatted(name, Byte.toUnsignedInt(bytes[0])));
        }
        if (!cost(ByteBuffer.wrap(bytes)).isBounded()) {
            throw damaged(name, "its key derivation parameters are out of range");
        }
        return new KeyFile(name, ByteBuffer.wrap(bytes, 0, length));
    }

    /** @throws UserError if the passphrase is wrong */
    PlatformKeys decrypt(String passphrase) throws IOException {
        try {
            return JSON.readValue(
                    cipher(Cipher.DECRYPT_MODE, header, passphrase).doFinal(encrypted), PlatformKeys.class);
        } catch (AEADBadTagException e) {
            throw new UserError("wrong passphrase for %s: the file itself is intact".formatted(name));
        } catch (JsonProcessingException e) {
            // The exception's message would quote the keys.
            throw damaged(name, "its content is not a platform's keys");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has AES-GCM", e);
        }
    }

    private static UserError damaged(String name, String why) {
        return new UserError("%s is damaged, %s: use another copy of the key file".formatted(name, why));
    }

    private static Cost cost(ByteBuffer header) {
        header.get();
        return new Cost(header.getInt(), header.get(), header.get());
    }

    /** Covers all bytes before the checksum's own place. */
    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    private static Cipher cipher(int mode, byte[] header, String passphrase) throws GeneralSecurityException {
        ByteBuffer fields = ByteBuffer.wrap(header);
        Cost cost = cost(fields);
        byte[] salt = new byte[SALT_BYTES];
        byte[] nonce = new byte[NONCE_BYTES];
        fields.get(salt).get(nonce);
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(derive(passphrase, cost, salt), "AES"),
                new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
        cipher.updateAAD(header);
        return cipher;
    }

    /** Keyboards and operating systems encode the same letter in different ways, so the text is normalized. */
    private static byte[] derive(String passphrase, Cost cost, byte[] salt) {
        Argon2BytesGenerator argon = new Argon2BytesGenerator();
        argon.init(new Argon2Parameters.Builder(Argon2Parameters.ARGON2_id)
                .withVersion(Argon2Parameters.ARGON2_VERSION_13)
                .withMemoryAsKB(cost.memoryKib())
                .withIterations(cost.passes())
                .withParallelism(cost.lanes())
                .withSalt(salt)
                .build());
        byte[] key = new byte[KEY_BYTES];
        argon.generateBytes(
                Normalizer.normalize(passphrase, Normalizer.Form.NFKC).getBytes(StandardCharsets.UTF_8), key);
        return key;
    }
}
