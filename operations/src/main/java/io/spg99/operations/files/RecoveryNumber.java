package io.spg99.operations.files;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.input.UserError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file that says to which recovery from the bucket a directory belongs. A node keeps it beside its certificates,
 * and a Safekeeper beside its WAL. A directory without it belongs to a platform that was never recovered, which is 0.
 */
public final class RecoveryNumber {

    public static final String FILE = "recovery";

    private RecoveryNumber() {}

    /** @throws UserError if the file is damaged */
    public static int read(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            return 0;
        }
        String text = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
        if (!text.matches("[0-9]{1,9}")) {
            throw new UserError("%s is damaged: it must contain the number of the platform's recovery".formatted(file));
        }
        return Integer.parseInt(text);
    }

    /** Creates the directory if it is missing, unless the number is 0. */
    public static void write(Path directory, int number) throws IOException {
        if (number != read(directory)) {
            DurableFiles.createPrivateDirectory(directory);
            DurableFiles.write(directory.resolve(FILE), (number + "\n").getBytes(StandardCharsets.US_ASCII));
        }
    }
}
