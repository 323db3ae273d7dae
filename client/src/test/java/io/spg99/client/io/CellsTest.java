package io.spg99.client.io;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CellsTest {

    @ParameterizedTest
    @CsvSource({"shop, 4", "Zoë, 3", "Zoe\u0308, 3", "東京, 4", "ﾃｽﾄ, 3", "한국, 4", "🐘, 2", "→, 1", "ＡＢ, 4"})
    void aTextIsAsWideAsATerminalShowsIt(String text, int width) {
        assertEquals(width, Cells.width(text));
    }

    @Test
    void columnsAreStraightWhateverIsInThem() {
        assertEquals(
                "NAME  STATE\n東京  ready\nx     -\n",
                Cells.align(List.of(List.of("NAME", "STATE"), List.of("東京", "ready"), List.of("x", "-")), false));
        assertEquals("\033[32mready\033[0m  x\n", Cells.align(List.of(List.of("ready", "x")), true));
    }

    @Test
    void whatCommandsATerminalIsNotPrinted() {
        assertEquals("a \uFFFD[31m b\uFFFD", Cells.plain("a\n\033[31m\tb\u202E"));
    }

    @ParameterizedTest
    @CsvSource({"0, 0 B", "999, 999 B", "1000, 1.0 kB", "31415926, 31.4 MB", "123456789012, 123 GB"})
    void bytesAreReadable(long bytes, String text) {
        assertEquals(text, Cells.text("storage_bytes", Json.of(bytes)));
    }
}
