package io.spg99.base.input;

import io.spg99.base.text.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads text as editors save it: in UTF-8 with or without a byte order mark, or in UTF-16 with one. */
public final class TextFile {

    /** This limit is far above the size of any settings file or token. */
    private static final int MAX_BYTES = 1 << 20;

    private TextFile() {}

    /**
     * @param option the command line option that named the file
     * @throws UserError if the file cannot be read or is too large
     */
    public static String read(String option, Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return read(option + " " + file, in);
        } catch (IOException e) {
            throw new UserError(
                    "%s %s: there is no such file, or it cannot be read".formatted(option, file.toAbsolutePath()));
        }
    }

    /** Bytes that are not valid become U+FFFD, so that they do no harm in a comment. */
    public static String read(String name, InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
            throw new UserError(
                    "%s has more than %d bytes: check that it is the right file".formatted(name, MAX_BYTES));
        }
        return SavedText.decodeLeniently(bytes).replaceAll("\r\n?", "\n");
    }
}
