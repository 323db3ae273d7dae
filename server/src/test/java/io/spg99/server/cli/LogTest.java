package io.spg99.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.joran.spi.JoranException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.postgres.LogNames;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** The program's own logback.xml. */
final class LogTest {

    /** Bell, escape, the C1 form of escape [, a change of writing direction, and a line that pretends to be one of the log. */
    private static final String HOSTILE = "a\u0007b\u001b[31mc\u009b31md\u202ee\u2028f\r\n2026 INFO forged";

    private static final String TAME = "a b [31mc 31md e f 2026 INFO forged";

    private static LoggerContext logTo(Path directory) throws JoranException {
        return logTo(directory, "off");
    }

    /** Returns a log whose standard error is {@code errors}. */
    private static LoggerContext logTo(Path directory, String console, OutputStream errors) throws JoranException {
        PrintStream real = System.err;
        System.setErr(new PrintStream(errors, false, StandardCharsets.UTF_8));
        try {
            return logTo(directory, console);
        } finally {
            System.setErr(real);
        }
    }

    private static LoggerContext logTo(Path directory, String console) throws JoranException {
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        context.putProperty("spg99.log.dir", directory.toString());
        context.putProperty("spg99.log.console", console);
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(LogTest.class.getResource("/logback.xml"));
        return context;
    }

    @Test
    void givenAKnownId_thenItsLinesBeginWithTheNameAndKeepTheId(@TempDir Path directory) throws Exception {
        LogNames.put("d-17", "acme", "shop");
        LogNames.put("00ff17", "acme", "shop");
        LoggerContext context = logTo(directory);
        Logger log = context.getLogger("test");
        context.getMDCAdapter().setContextMap(Map.of("database", "d-17"));
        log.info("stopped -> booting");
        context.getMDCAdapter().setContextMap(Map.of("timeline", "00ff17"));
        log.info("redo starts");
        context.getMDCAdapter().clear();
        log.info("database {}: refused", "d-17");
        log.info("session 1: closed, database={}", "d-17");
        log.info("timeline={} is followed", "00ff17");
        log.info("database=d-18 is unknown");
        log.info("database d-17 is a phrase");
        context.stop();

        assertEquals(
                List.of(
                        "acme/shop database=d-17 stopped -> booting",
                        "acme/shop timeline=00ff17 redo starts",
                        "acme/shop database d-17: refused",
                        "acme/shop session 1: closed, database=d-17",
                        "acme/shop timeline=00ff17 is followed",
                        "database=d-18 is unknown",
                        "database d-17 is a phrase"),
                Files.readAllLines(directory.resolve("spg99.log")).stream()
                        .map(line -> line.substring(line.indexOf("] ") + 2))
                        .toList());
    }

    @Test
    void givenTextOnTheConsole_thenItHasTheWarningsAndTheMembersAsTheFileHasThem(@TempDir Path directory)
            throws Exception {
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        LoggerContext context = logTo(directory, "text", errors);
        context.getLogger("test").info("only for the file");
        context.getLogger("test").warn("user {}", HOSTILE);
        context.getLogger("membership").info("node db2 is up");
        context.stop();

        List<String> file = Files.readAllLines(directory.resolve("spg99.log"));
        assertEquals(3, file.size());
        Awaitility.await().untilAsserted(() -> assertEquals(file.subList(1, 3), lines(errors)));
    }

    @Test
    void givenJsonOnTheConsole_thenAnErrorWithItsExceptionIsOneObject(@TempDir Path directory) throws Exception {
        LogNames.put("d-19", "acme", "shop");
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        LoggerContext context = logTo(directory, "json", errors);
        context.getMDCAdapter().setContextMap(Map.of("database", "d-19"));
        context.getLogger("test").error("user \"x\" {}", HOSTILE, new IllegalStateException("broken"));
        context.stop();

        Awaitility.await().until(() -> errors.toString(StandardCharsets.UTF_8).endsWith("\n"));
        assertEquals(1, lines(errors).size());
        JsonNode line = new ObjectMapper().readTree(lines(errors).getFirst());
        assertEquals("ERROR", line.path("level").asText());
        assertEquals("test", line.path("logger").asText());
        assertEquals("d-19", line.path("database").asText());
        assertFalse(Instant.parse(line.path("time").asText()).isAfter(Instant.now()));
        String message = line.path("message").asText();
        assertTrue(message.startsWith("acme/shop user \"x\" a"), message);
        assertTrue(message.chars().noneMatch(Character::isISOControl), message);
        assertTrue(line.path("exception").asText().startsWith("java.lang.IllegalStateException: broken\n"));
    }

    @Test
    void givenAConsoleThatNobodyReads_thenLoggingGoesOnAndTheFileHasEveryLine(@TempDir Path directory)
            throws Exception {
        CompletableFuture<Void> read = new CompletableFuture<>();
        LoggerContext context = logTo(directory, "text", new OutputStream() {
            @Override
            public void write(int b) {
                read.join();
            }
        });
        int count = 2 * ConsoleLog.MOST_WAITING;
        for (int i = 0; i < count; i++) {
            context.getLogger("test").error("line {}", i);
        }
        context.stop();
        read.complete(null);

        assertEquals(count, Files.readAllLines(directory.resolve("spg99.log")).size());
    }

    private static List<String> lines(ByteArrayOutputStream errors) {
        return errors.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void givenControlCharactersOfAClient_thenNoneReachesTheLogAndNoLineIsForged(@TempDir Path directory)
            throws Exception {
        LoggerContext context = logTo(directory);
        Logger log = context.getLogger("test");
        context.getMDCAdapter().setContextMap(Map.of("database", "db\u001b"));
        log.info("user {}", HOSTILE);
        context.getMDCAdapter().clear();
        log.warn("failed", new IllegalStateException(HOSTILE, new IllegalArgumentException("cause " + HOSTILE)));
        log.info("the next");
        context.stop();

        List<String> lines = Files.readAllLines(directory.resolve("spg99.log"));
        assertTrue(lines.getFirst().endsWith("] database=db  user " + TAME), lines.getFirst());
        assertTrue(lines.get(1).endsWith("] failed"), lines.get(1));
        assertEquals("java.lang.IllegalStateException: " + TAME, lines.get(2));
        assertTrue(lines.get(3).startsWith("\tat "), lines.get(3));
        assertTrue(
                lines.contains("Caused by: java.lang.IllegalArgumentException: cause " + TAME),
                String.join("\n", lines));
        assertTrue(lines.getLast().endsWith("] the next"), lines.getLast());
        assertTrue(
                String.join("", lines).chars().noneMatch(c -> c != '\t' && Character.isISOControl(c)),
                "control characters");
    }
}
