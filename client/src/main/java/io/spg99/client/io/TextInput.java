package io.spg99.client.io;

import io.spg99.base.text.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads text as editors and shells save it: in UTF-8 or UTF-16, with a byte order mark, with any line ends. */
public final class TextInput {

    /** The limit for a file whose reader names no other. */
    private static final int MAX_BYTES = 3 << 20;

    private TextInput() {}

    /** Reads the file that an option names, or standard input for {@code -}. */
    public static byte[] bytes(ShellCaller caller, String option, String file) throws IOException {
        return bytes(caller, option, file, MAX_BYTES);
    }

    public static byte[] bytes(ShellCaller caller, String option, String file, int maxBytes) throws IOException {
        if (file.equals("-")) {
            return caller.in().readNBytes(maxBytes + 1);
        }
        Path path = caller.directory().resolve(file);
        if (!Files.isReadable(path) || Files.isDirectory(path)) {
            throw Failure.wrongCall("%s %s: there is no such file, or it cannot be read".formatted(option, file));
        }
        return bytes(path, maxBytes);
    }

    public static byte[] bytes(Path file) throws IOException {
        return bytes(file, MAX_BYTES);
    }

    private static byte[] bytes(Path file, int maxBytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(maxBytes + 1);
        }
    }

    /** @throws Failure if the bytes are too many or no text; the message calls the file "it" */
    public static String decode(byte[] bytes) {
        return decode(bytes, MAX_BYTES);
    }

    public static String decode(byte[] bytes, int maxBytes) {
        if (bytes.length > maxBytes) {
            throw Failure.failed("it is larger than %d MiB".formatted(maxBytes >> 20));
        }
        try {
            return SavedText.decode(bytes).replaceAll("\r\n?", "\n");
        } catch (IOException e) {
            throw Failure.failed("it is not text in UTF-8: save it as UTF-8");
        }
    }

    /** Removes the quotes that stay around a value from {@code jq} without {@code -r}, or from Docker's env files. */
    public static String unquoted(String text) {
        return text.strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
    }
}
