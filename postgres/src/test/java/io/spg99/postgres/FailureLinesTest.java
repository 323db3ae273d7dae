package io.spg99.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailureLinesTest {

    private static final List<String> UNRELATED = List.of(
            "[20] client backend 57P01 FATAL:  terminating connection due to administrator command",
            "[21] walsender 00000 LOG:  standby \"sk3\" is now a candidate for quorum synchronous standby",
            "[22] client backend P0001 ERROR:  PANIC:  said by a tenant",
            "\t[1] postmaster 00000 LOG:  server process (PID 9) was terminated by signal 9: said by a tenant",
            "spg99_statement 22 SELECT 'PANIC:  '",
            "[1] postmaster 00000 LOG:  background worker \"pg_cron\" (PID 23) exited with exit code 1",
            "[1] postmaster 00000 LOG:  database system is shut down");

    private static Optional<String> failureAmongUnrelated(String... lines) {
        return FailureLines.failure(Stream.of(UNRELATED, List.of(lines), UNRELATED)
                .flatMap(List::stream)
                .toList());
    }

    @Test
    void unrelatedLinesAreNeverQuoted() {
        assertEquals(Optional.empty(), failureAmongUnrelated());
        assertEquals(Optional.empty(), FailureLines.shutdown(UNRELATED));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "server process (PID 34) was terminated by signal 9: Killed",
                "client backend (PID 34) exited with exit code 2",
                "checkpointer process (PID 34) exited with exit code 1",
                "background worker \"parallel worker\" (PID 34) was terminated by signal 11: Segmentation fault"
            })
    void aDeadProcessIsNamed(String report) {
        assertEquals(Optional.of(report), failureAmongUnrelated("[1] postmaster 00000 LOG:  " + report));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[34] client backend 53100 PANIC:  could not write to file",
                "[34] startup XX000 FATAL:  could not read block 7",
                "[34] startup FATAL:  could not read block 7",
                "2026-01-01 10:00:00.000 UTC [1] FATAL:  could not create any TCP/IP sockets",
                "FATAL:  data directory has invalid permissions"
            })
    void anErrorThatEndsTheServerIsQuotedBeforeTheDeadProcess(String error) {
        String report = "startup process (PID 34) was terminated by signal 6: Aborted";

        assertEquals(Optional.of(error), failureAmongUnrelated(error));
        assertEquals(
                Optional.of(error + "; " + report),
                failureAmongUnrelated(error, "[1] postmaster 00000 LOG:  " + report));
    }

    @Test
    void aShutdownFromOutsideIsNamed() {
        assertEquals(
                Optional.of("the postmaster has logged: received fast shutdown request"),
                FailureLines.shutdown(List.of("[1] postmaster 00000 LOG:  received fast shutdown request")));
    }
}
