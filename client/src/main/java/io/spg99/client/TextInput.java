package io.spg99.client;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads text as editors and shells save it: in UTF-8 or UTF-16, with a byte order mark, with any line ends. */
final class TextInput {

    /** The YAML parser takes no more than this. */
    private static final int MAX_BYTES = 3 << 20;

    private TextInput() {}

    /** Reads the file that an option names, or standard input for {@code -}. */
    static byte[] bytes(Caller caller, String option, String file) throws IOException {
        if (file.equals("-")) {
            return caller.in().readNBytes(MAX_BYTES + 1);
        }
        Path path = caller.directory().resolve(file);
        if (!Files.isReadable(path) || Files.isDirectory(path)) {
            throw Failure.wrongCall("%s %s: there is no such file, or it cannot be read".formatted(option, file));
        }
        return bytes(path);
    }

    static byte[] bytes(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(MAX_BYTES + 1);
        }
    }

    /** @throws Failure if the bytes are too many or no text; the message calls the file "it" */
    static String decode(byte[] bytes) {
        return decode(bytes, MAX_BYTES);
    }

    static String decode(byte[] bytes, int maxBytes) {
        if (bytes.length > maxBytes) {
            throw Failure.failed("it is larger than %d MiB".formatted(maxBytes >> 20));
        }
        try {
            String text =
                    charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            return (text.startsWith("\uFEFF") ? text.substring(1) : text).replaceAll("\r\n?", "\n");
        } catch (CharacterCodingException e) {
            throw Failure.failed("it is not text in UTF-8: save it as UTF-8");
        }
    }

    private static Charset charset(byte[] bytes) {
        int mark = bytes.length < 2 ? 0 : (bytes[0] & 0xFF) << 8 | (bytes[1] & 0xFF);
        return mark == 0xFFFE || mark == 0xFEFF ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    }

    /** Removes the quotes that stay around a value from {@code jq} without {@code -r}, or from Docker's env files. */
    static String unquoted(String text) {
        return text.strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
    }
}
