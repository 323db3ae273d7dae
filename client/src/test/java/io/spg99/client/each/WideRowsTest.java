package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.settings.CsvField;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.core.Oid;

/** A row of {@code spg99 each --sql} that is read and printed in parts has the same values as a narrow one. */
class WideRowsTest {

    private static final DatabaseName NAME = new DatabaseName("shop", "a");
    private static final List<String> LETTERS = List.of("a", "=", " ", "\"", "\\", "\n", "ä", "€", "😀", "\u009b");

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    /** Returns the server's answer with one column, and with a row for each value. */
    private static byte[] answer(int type, String... values) {
        ByteBuffer answer = ByteBuffer.allocate(4 << 20);
        answer.put((byte) 'T').putInt(26).putShort((short) 1).put(new byte[] {'v', 0});
        answer.put(new byte[6]).putInt(type).put(new byte[8]);
        for (String value : values) {
            byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
            answer.put((byte) 'N').putInt(5).put((byte) 0);
            answer.put((byte) 'D').putInt(10 + bytes.length).putShort((short) 1);
            answer.putInt(bytes.length).put(bytes);
        }
        answer.put((byte) 'C').putInt(5).put((byte) 0);
        return Arrays.copyOf(answer.array(), answer.position());
    }

    private String print(String format, byte[] answer) throws IOException {
        out.reset();
        PrintStream stream = new PrintStream(out, false, StandardCharsets.UTF_8);
        ShellCaller caller =
                new ShellCaller(Map.of(), Path.of(""), InputStream.nullInputStream(), stream, stream, Optional.empty());
        EachRows rows = new EachRows(new Output(caller, format), List.of(NAME), true);
        QueryRows result = new QueryRows(new ByteArrayInputStream(answer), () -> {});
        do {
            rows.print(NAME, result.columns(), result.nextBatch());
            if (result.isAtWideRow()) {
                rows.printWide(NAME, result);
            }
        } while (!result.hasEnded());
        rows.flush();
        return out.toString(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void everyFormatHasTheWholeValue(int seed) throws IOException {
        Random random = new Random(seed);
        StringBuilder text = new StringBuilder(seed == 1 ? " ".repeat(70_000) + "=" : "");
        random.ints(40_000 + random.nextInt(100_000), 0, LETTERS.size()).forEach(i -> text.append(LETTERS.get(i)));
        String value = text.toString();
        byte[] answer = answer(Oid.TEXT, "1", value, "");

        assertEquals(
                "database,v\r\nshop/a,1\r\nshop/a," + CsvField.of(value, false) + "\r\nshop/a,\"\"\r\n",
                print("csv", answer));
        assertEquals(
                List.of("1", value, ""),
                print("json", answer)
                        .lines()
                        .map(line -> Json.parse(line).text("v"))
                        .toList());
        assertTrue(print("table", answer).contains("\nshop/a  " + Cells.plain(value) + "\n"));
        Json document = Json.object().with("k", value);
        String line = print("json", answer(Oid.JSON, document.pretty()));
        assertEquals(
                "{\"database\":\"shop/a\",\"v\":" + document.line() + "}",
                Json.parse(line).line());
        assertEquals(1, line.lines().count());
    }

    @Test
    void aRowThatIsCutOffFails_andLeavesNoQuoteOpen() {
        byte[] cut = Arrays.copyOf(answer(Oid.TEXT, "x".repeat(200_000)), 100_000);

        assertThrows(TransferFailure.class, () -> print("csv", cut));

        assertTrue(out.toString(StandardCharsets.UTF_8).endsWith("x\"\r\n"));
    }
}
