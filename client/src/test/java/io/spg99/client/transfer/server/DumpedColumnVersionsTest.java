package io.spg99.client.transfer.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DumpedColumnVersionsTest {

    @Test
    void columnVersionsAreRemovedWithoutAChangeOfLength(@TempDir Path directory) throws IOException {
        String before = "x".repeat(DumpedColumnVersions.CHUNK - 10);
        Path file = Files.writeString(
                directory.resolve("toc.dat"),
                before + "SET (pg_attver=123); SET (pg_attver=1, a=2); SET (a=2, pg_attver=1);");

        DumpedColumnVersions.remove(file);

        assertEquals(
                "RESET (pg_attver)  ; SET (             a=2); SET (a=2             );",
                Files.readString(file).substring(before.length()));
    }
}
