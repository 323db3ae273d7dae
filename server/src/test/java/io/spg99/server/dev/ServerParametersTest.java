package io.spg99.server.dev;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerParametersTest {

    private final List<String> said = new ArrayList<>();

    private List<String> choose(String... given) throws IOException {
        TestServers servers = TestServers.shared();
        return new ServerParameters(servers.binaries(), servers.user()).choose(List.of(given), said::add);
    }

    @Test
    void anOwnersParametersApply_andTheOthersAreNamed() throws IOException {
        assertEquals(
                List.of("timezone=Asia/Tokyo", "app.key=a='b'", "log_min_duration_statement=0", "enable_seqscan=off"),
                choose(
                        "timezone=UTC",
                        "TimeZone=Asia/Tokyo",
                        "app.key=a='b'",
                        "log_min_duration_statement=0",
                        "enable_seqscan=off",
                        "fsync=off",
                        "synchronous_commit=off",
                        "pg_stat_statements.track=all",
                        "spg99.read_only=on"));
        assertTrue(
                said.getFirst().endsWith(": fsync, synchronous_commit, pg_stat_statements.track, spg99.read_only."),
                said::toString);
    }

    @ParameterizedTest
    @CsvSource({
        "work_mem=5mb,Valid units",
        "wrok_mem=5MB,unrecognized",
        "work_mem,NAME=VALUE",
        "hba_file=/x,hba_file",
        "archive_command=true,archive_command"
    })
    void aMistakeEndsTheStart(String parameter, String cause) {
        UserError error = assertThrows(UserError.class, () -> choose(parameter));
        assertTrue(error.toString().contains(cause), error::toString);
    }
}
