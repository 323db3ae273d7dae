package io.spg99.client.transfer.dump;

import static io.spg99.client.transfer.dump.Dumps.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ScriptReaderTest {

    /** What could end a statement or a quote, if the reader overlooked the quote or comment around it. */
    private static final List<String> TRAPS = List.of(
            ";",
            "'",
            "\"",
            "\\",
            "\\.",
            "\n\\.\n",
            "\n\\! id\n",
            "$",
            "$$",
            "$a$",
            "$ab",
            "--",
            "/*",
            "*/",
            "(",
            ")",
            "\n",
            "\r",
            " ",
            "E",
            "x",
            "é",
            "😀",
            " BEGIN ATOMIC ",
            " END ",
            " CASE ",
            "COPY t FROM stdin;\n");

    private final Random random = Seed.random();

    @Test
    void anyScriptIsSplitIntoThePartsThatItWasMadeOf() throws IOException {
        for (int round = 0; round < 400; round++) {
            StringBuilder script = new StringBuilder();
            List<String> parts = new ArrayList<>();
            for (int i = random.nextInt(6); i >= 0; i--) {
                script.append(pick("", "\n", " ; ", "\t\n\n", blockComment(2)));
                long line = 1 + script.chars().filter(c -> c == '\n').count();
                if (random.nextInt(4) == 0) {
                    String rows = rows();
                    script.append("COPY t (a) FROM stdin;\n").append(rows).append("\\.\n");
                    parts.add(line + ": COPY t (a) FROM stdin");
                    parts.add(rows.chars().filter(c -> c == '\n').count() + " rows: " + rows);
                } else {
                    String statement = statement();
                    script.append(statement).append(';');
                    parts.add(line + ": " + statement);
                }
            }
            assertEquals(parts, parts(inPieces(script.toString())), script::toString);
        }
    }

    @Test
    void aStatementOrItsRowsCutOffAnywhereIsReportedAsTruncated() {
        for (int round = 0; round < 200; round++) {
            String whole = round % 2 == 0 ? statement() + ";" : "COPY t FROM stdin;\n" + rows() + "\\.";
            String cut = whole.substring(0, 1 + random.nextInt(whole.length() - 1));
            assertRefused("truncated", () -> parts(inPieces(cut)));
        }
    }

    @Test
    void aRowLargerThanAnyStatementPassesInPieces() throws IOException {
        byte[] megabyte = "x".repeat(1 << 20).getBytes(StandardCharsets.US_ASCII);
        List<InputStream> file = new ArrayList<>(List.of(text("COPY t FROM stdin;\n")));
        for (int i = 0; i < 40; i++) {
            file.add(new ByteArrayInputStream(megabyte));
        }
        file.add(text("\n\\.\n"));
        ScriptReader reader = new ScriptReader(new SequenceInputStream(Collections.enumeration(file)));
        reader.next();
        AtomicLong total = new AtomicLong();

        long rows = reader.copyRows((bytes, offset, length) -> {
            assertTrue(length <= ScriptInput.BUFFER_BYTES);
            total.addAndGet(length);
        });

        assertEquals(1, rows);
        assertEquals((40 << 20) + 1, total.get());
    }

    @Test
    void aStatementWithoutAnEndIsNotReadBeyondTheLimit() {
        InputStream endless = new InputStream() {
            @Override
            public int read() {
                return 'x';
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                Arrays.fill(target, offset, offset + length, (byte) 'x');
                return length;
            }
        };

        assertRefused(
                "line 2: the statement has more than 32 MiB",
                () -> parts(new SequenceInputStream(text("\nSELECT '"), endless)));
    }

    @Test
    void oldDumpsEscapeQuotesWithBackslashes() throws IOException {
        String script = "SET standard_conforming_strings = off; SELECT 'a\\';';"
                + " SET standard_conforming_strings = on; SELECT 'a\\';";

        assertTrue(parts(text(script)).containsAll(List.of("1: SELECT 'a\\';'", "1: SELECT 'a\\'")));
    }

    @Test
    void aPsqlCommandInsideAStatementIsRefusedWithItsLine() {
        assertRefused("line 3: a psql command", () -> parts(text("SELECT 1;\nSELECT 'DROP TABLE t'\n\\gexec\n")));
    }

    @Test
    void namesAreReadAsPostgresqlStoresThem() throws IOException {
        DumpStatement statement =
                (DumpStatement) new ScriptReader(text("ALTER TABLE \"😀 \"\"A\".Äb(x;) OWNER TO App;"))
                        .next()
                        .orElseThrow();

        assertEquals(
                List.of("😀 \"A", "Äb", "(x;)", "app"),
                List.of(statement.value(2), statement.value(4), statement.written(5), statement.value(8)));
        assertEquals(6, statement.indexOf("owner to"));
    }

    private String statement() {
        return switch (random.nextInt(4)) {
            case 0 -> "CREATE RULE r AS ON INSERT TO t DO (SELECT %s; SELECT %s;)".formatted(values(), values());
            case 1 ->
                ("CREATE OR REPLACE FUNCTION public.begin(begin int) RETURNS int BEGIN ATOMIC SELECT %s;"
                                + " SELECT CASE WHEN t.end THEN (CASE WHEN a THEN %s END) ELSE 1. END AS end; END")
                        .formatted(values(), values());
            case 2 -> pick("BEGIN", "END", "CREATE FUNCTION begin() RETURNS int RETURN CASE WHEN a THEN 1 END");
            default -> "SELECT " + values();
        };
    }

    private String values() {
        StringBuilder values = new StringBuilder();
        for (int i = random.nextInt(4); i >= 0; i--) {
            String text = traps();
            values.append(pick(
                            "'" + text.replace("'", "''") + "'",
                            "date'" + text.replace("'", "''") + "'",
                            "E'" + text.replace("\\", "\\\\").replace("'", pick("''", "\\'")) + "'",
                            "\"" + text.replace("\"", "\"\"") + "\"",
                            "$é1$" + text + "$é1$",
                            "$$" + text.replace("$", "$ ") + "$$",
                            "--" + text.replaceAll("[\r\n]", "") + pick("\n", "\r"),
                            blockComment(2),
                            pick("a$b$", "$1", "1-1", "a/b*c", "(())")))
                    .append(' ');
        }
        return values.toString();
    }

    private String blockComment(int depth) {
        return "/* " + traps().replace("*", " * ") + (random.nextInt(depth + 1) > 0 ? blockComment(depth - 1) : "")
                + " */";
    }

    /** Rows as pg_dump writes them. */
    private String rows() {
        StringBuilder rows = new StringBuilder();
        for (int i = random.nextInt(5); i > 0; i--) {
            rows.append(traps().replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r"))
                    .append(pick("\n", "\t\\N\n", "\n\\N\n", "x\\.\n"));
        }
        return rows.toString();
    }

    private String traps() {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(6); i > 0; i--) {
            text.append(TRAPS.get(random.nextInt(TRAPS.size())));
        }
        return text.toString();
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** Delivers the bytes in pieces of random length, so that every token is split somewhere. */
    private InputStream inPieces(String script) {
        int longest = 1 + random.nextInt(40);
        return new ByteArrayInputStream(script.getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                return super.read(target, offset, Math.min(length, 1 + random.nextInt(longest)));
            }
        };
    }

    private static InputStream text(String script) {
        return new ByteArrayInputStream(script.getBytes(StandardCharsets.UTF_8));
    }

    private static List<String> parts(InputStream script) throws IOException {
        ScriptReader reader = new ScriptReader(script);
        List<String> parts = new ArrayList<>();
        for (Optional<ScriptItem> item = reader.next(); item.isPresent(); item = reader.next()) {
            DumpStatement statement = (DumpStatement) item.get();
            parts.add(statement.line() + ": " + statement.text());
            if (statement.isCopyFromStdin()) {
                ByteArrayOutputStream rows = new ByteArrayOutputStream();
                long count = reader.copyRows(rows::write);
                parts.add(count + " rows: " + rows.toString(StandardCharsets.UTF_8));
            }
        }
        return parts;
    }
}
