package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProgramOutputTest {

    private static void write(Path log, String... pieces) throws IOException {
        try (ProgramOutput output = new ProgramOutput(log, List.of("s3cret"))) {
            for (String piece : pieces) {
                output.copy(new ByteArrayInputStream(piece.getBytes(StandardCharsets.ISO_8859_1)));
            }
        }
    }

    @Test
    void aPasswordIsHiddenWhereverTheOutputIsSplit_andOtherBytesStay(@TempDir Path directory) throws IOException {
        for (String before : List.of("é\n", "x".repeat(65_533))) {
            for (int split = 0; split <= "s3cret".length(); split++) {
                Path log = Files.createTempFile(directory, "run", ".log");

                write(log, before + "s3cret".substring(0, split), "s3cret".substring(split) + " end");

                assertEquals(before + "*** end", Files.readString(log, StandardCharsets.ISO_8859_1));
            }
        }
    }
}
