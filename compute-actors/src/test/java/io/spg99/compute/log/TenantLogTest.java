package io.spg99.compute.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What of a server's log its tenant is given. */
class TenantLogTest {

    private Instant now = Instant.parse("2026-12-18T09:00:00Z");

    private final Clock clock = new Clock() {
        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }

        @Override
        public Instant instant() {
            return now;
        }
    };

    private final TenantLog log = new TenantLog(clock, List.of("/srv/spg99/run", "/srv/spg99/binaries"));

    private List<LogLine> taken() {
        List<LogLine> all = new ArrayList<>();
        for (List<LogLine> lines = log.take(); !lines.isEmpty(); lines = log.take()) {
            all.addAll(lines);
        }
        return all;
    }

    private List<String> messages(String... lines) {
        List.of(lines).forEach(log::accept);
        return taken().stream().map(LogLine::message).toList();
    }

    @Test
    void givenAClientsError_whenTaken_thenItsPartsAreThere() {
        log.accept("[34] client backend 42P01 ERROR:  relation \"shop\" does not exist at character 15");
        assertEquals(
                List.of(new LogLine(now, "ERROR", "42P01", 34, "relation \"shop\" does not exist at character 15")),
                taken());
        log.accept("[34] client backend 00000 LOG:  duration: 250.1 ms  statement: SELECT 1");
        assertEquals(List.of(new LogLine(now, "LOG", "", 34, "duration: 250.1 ms  statement: SELECT 1")), taken());
        assertEquals(List.of(), taken());
    }

    @Test
    void givenWhatIsThePlatforms_whenTaken_thenItIsNotThere() {
        assertEquals(
                List.of("server process (PID 34) was terminated by signal 9: Killed"),
                messages(
                        "[12] postmaster 00000 LOG:  database system is ready to accept connections",
                        "[12] postmaster 00000 LOG:  server process (PID 34) was terminated by signal 9: Killed",
                        "[13] walsender 08006 LOG:  could not receive data from client: Connection reset by peer",
                        "[34] client backend 57P01 FATAL:  terminating connection due to administrator command",
                        "[34] client backend 28000 FATAL:  role \"tnt_1\" does not exist",
                        "[34] client backend 00000 LOG:  spg99_owner: logins have changed",
                        "[34] client backend 00000 LOG:  duration: 65.948 ms  statement: SELECT"
                                + " pg_catalog.set_config(E'application_name', E'psql', false)",
                        "[34] client backend 00000 LOG:  duration: 1.0 ms  execute <unnamed>: DISCARD SEQUENCES",
                        "no line of a log"));
    }

    @Test
    void givenTheGatewaysStatementInAnAuditLineOrAPlan_whenTaken_thenTheSessionsValuesAreGone() {
        String statement = "SELECT pg_catalog.set_config(E'request.jwt', E'token', false)";
        assertEquals(
                List.of(
                        "AUDIT: SESSION,1,1,READ,SELECT,,,\"SELECT pg_catalog.set_config(…",
                        "duration: 0.1 ms  plan:\nQuery Text: SELECT pg_catalog.set_config(…",
                        "AUDIT: SESSION,2,1,READ,SELECT,,,SELECT 'kept',<not logged>"),
                messages(
                        "[34] client backend 00000 LOG:  AUDIT: SESSION,1,1,READ,SELECT,,,\"" + statement + "\"",
                        "[34] client backend 00000 LOG:  duration: 0.1 ms  plan:",
                        "\tQuery Text: " + statement,
                        "[34] client backend 00000 LOG:  AUDIT: SESSION,2,1,READ,SELECT,,,SELECT 'kept',<not logged>"));
    }

    @Test
    void givenAMessageOfSeveralLines_whenTaken_thenItIsWholeAndNoLineOfItPassesForAnother() {
        assertEquals(
                List.of("one\n[12] postmaster 00000 LOG:  not really\n    three", "two"),
                messages(
                        "[34] client backend P0001 ERROR:  one",
                        "\t[12] postmaster 00000 LOG:  not really",
                        "\t\tthree",
                        "[13] checkpointer 53100 ERROR:  of the platform",
                        "\twith a second line",
                        "[34] client backend P0001 ERROR:  two"));
    }

    @Test
    void givenPlacesSecretsAndControlCharacters_whenTaken_thenTheyAreGone() {
        assertEquals(
                List.of(
                        "could not open \"…/share/x.control\": No such file or directory",
                        "duration: 5 ms  statement: ALTER ROLE r PASSWORD '…'",
                        "duration: 5 ms  statement: SELECT dblink_connect('postgres://me:…@host/db')",
                        "red \ufffd[31m and back\ufffd"),
                messages(
                        "[34] client backend 58P01 ERROR:"
                                + "  could not open \"/srv/spg99/binaries/share/x.control\": No such"
                                + " file or directory",
                        "[34] client backend 00000 LOG:  duration: 5 ms  statement: ALTER ROLE r PASSWORD 'it''s' VALID"
                                + " UNTIL 'x'",
                        "[34] client backend 00000 LOG:  duration: 5 ms  statement: SELECT"
                                + " dblink_connect('postgres://me:secret@host/db')",
                        "[34] client backend P0001 ERROR:  red \u001b[31m and back\u202e"));
        assertEquals(
                List.of("duration: 5 ms  statement: CREATE ROLE r\n    PASSWORD '…'"),
                messages(
                        "[34] client backend 00000 LOG:  duration: 5 ms  statement: CREATE ROLE r",
                        "\t\tPASSWORD $x$a",
                        "\tb$x$"));
        assertTrue(messages("[34] client backend P0001 ERROR:  " + "x".repeat(5000))
                        .getFirst()
                        .length()
                <= TenantLog.MESSAGE_LIMIT + 1);
    }

    @Test
    void givenStatementsOfSeveralProcesses_whenTheirErrorsFollow_thenEachErrorHasItsOwn() {
        assertEquals(
                List.of("two\nlines\nSTATEMENT: SELECT b", "one\nSTATEMENT: SELECT a", "without one", "nor this"),
                messages(
                        "spg99_statement 34 SELECT a",
                        "spg99_statement 35 SELECT b",
                        "[35] client backend P0001 ERROR:  two",
                        "\tlines",
                        "[34] client backend P0001 ERROR:  one",
                        "[34] client backend P0001 ERROR:  without one",
                        "spg99_statement 36 SELECT c",
                        "[36] client backend 57P01 FATAL:  terminating connection due to administrator command",
                        "[36] client backend P0001 ERROR:  nor this"));
    }

    @Test
    void givenStatementsWhoseErrorsNeverCome_whenThereAreMany_thenTheOldestAreForgotten() {
        IntStream.rangeClosed(1, 1000).forEach(process -> log.accept("spg99_statement " + process + " SELECT a"));
        assertEquals(
                List.of("old", "new\nSTATEMENT: SELECT a"),
                messages("[1] client backend P0001 ERROR:  old", "[1000] client backend P0001 ERROR:  new"));
    }

    @Test
    void givenAMessageOfEndlessLines_whenTaken_thenOnlyItsBeginningIsThere() {
        log.accept("[34] client backend P0001 ERROR:  first");
        IntStream.range(0, 100_000).forEach(i -> log.accept("\tline " + i));
        String message = taken().getFirst().message();
        assertTrue(message.startsWith("first\nline 0\nline 1\n"), message);
        assertEquals(TenantLog.MESSAGE_LIMIT + 1, message.length());
    }

    @Test
    void givenMoreLinesThanAreKept_whenTaken_thenTheRestIsCountedAndLaterOnesComeAgain() {
        String line = "[34] client backend P0001 ERROR:  again";
        IntStream.range(0, TenantLog.WAITING + 7).forEach(i -> log.accept(line));
        List<LogLine> lines = taken();
        assertEquals(TenantLog.WAITING + 1, lines.size());
        assertEquals(
                "7 log lines were dropped because too many arrived",
                lines.getLast().message());
        log.accept(line);
        assertEquals(
                List.of("1 log lines were dropped because too many arrived"),
                taken().stream().map(LogLine::message).toList());
        now = now.plus(Duration.ofSeconds(1));
        IntStream.range(0, TenantLog.PER_SECOND + 5).forEach(i -> log.accept(line));
        assertEquals(TenantLog.PER_SECOND + 1, taken().size());
    }
}
