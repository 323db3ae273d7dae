package io.spg99.gateway.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BackendReportTest {

    private static final String HEAD = "1 ask=3 defaults=1 sequence=0 hidden=2 load=0 flags=LB ";

    private static String entry(char kind, String name, String value) {
        return "%c%d,%d:%s%s".formatted(kind, bytes(name), bytes(value), name, value);
    }

    private static int bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    @Test
    void givenAReport_thenAllOfItIsRead() {
        BackendReport report = BackendReport.parse(HEAD
                        + entry('s', "TimeZone", "UTC")
                        + entry('c', "app.größe", "s3,2:no entry")
                        + entry('r', "app.tenant", "")
                        + entry('d', "lock_timeout", "0"))
                .orElseThrow();
        assertEquals(3, report.asks());
        assertEquals(1, report.defaults());
        assertEquals(2, report.hidden());
        assertTrue(report.locks() && report.buffers());
        assertFalse(report.cursors());
        assertEquals(
                SessionSettings.of(
                        Map.of("timezone", "UTC", "app.größe", "s3,2:no entry", "app.tenant", SessionSettings.EMPTIED)),
                report.settings());
        assertEquals(Map.of("lock_timeout", "0"), report.replaced());
    }

    @Test
    void givenAnyValues_thenTheyAreReadAsTheyWere_andNoPartOfAReportIsTakenForOne() {
        long seed = Seed.get();
        Random random = new Random(seed);
        for (int round = 0; round < 500; round++) {
            Map<String, String> settings = new HashMap<>();
            StringBuilder text = new StringBuilder(HEAD);
            for (int i = random.nextInt(5); i >= 0; i--) {
                String name = "n" + i + text(random);
                String value = text(random);
                settings.put(name, value);
                text.append(entry('s', name, value));
            }
            String whole = text.toString();
            assertEquals(
                    SessionSettings.of(settings),
                    BackendReport.parse(whole).orElseThrow().settings(),
                    () -> "seed " + seed);
            int cut = HEAD.length() + 1 + random.nextInt(whole.length() - HEAD.length() - 1);
            // A cut between two entries leaves a report that is one.
            BackendReport.parse(whole.substring(0, cut))
                    .ifPresent(part ->
                            assertFalse(part.settings().equals(SessionSettings.of(settings)), () -> "seed " + seed));
        }
    }

    private static String text(Random random) {
        return random.ints(random.nextInt(12), 1, 0x2000)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    @Test
    void givenSomethingElse_thenItIsNoReport() {
        assertTrue(BackendReport.parse("").isEmpty());
        assertTrue(BackendReport.parse("2 ask=1 flags= ").isEmpty());
        assertTrue(BackendReport.parse(HEAD + "x1,1:ab").isEmpty());
        assertTrue(BackendReport.parse(HEAD + "s9999999999,1:ab").isEmpty());
        assertTrue(BackendReport.parse(HEAD + "s5,5:ab").isEmpty());
    }
}
