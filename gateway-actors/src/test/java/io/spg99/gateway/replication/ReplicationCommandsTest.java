package io.spg99.gateway.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.replication.ReplicationCommands.Activity;
import io.spg99.testrules.Seed;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReplicationCommandsTest {

    private static final List<String> ALLOWED = List.of(
            "IDENTIFY_SYSTEM",
            "TIMELINE_HISTORY 2",
            "SHOW wal_level",
            "",
            "/* a_b */ SELECT base_backup",
            "(SELECT 'é')",
            "CREATE_REPLICATION_SLOT \"debezium\" LOGICAL pgoutput",
            "CREATE_REPLICATION_SLOT s TEMPORARY LOGICAL \"test_decoding\" (SNAPSHOT 'nothing')",
            "CREATE_REPLICATION_SLOT s LOGICAL wal2json",
            "START_REPLICATION SLOT s LOGICAL 0/0 (publication_names 'é')",
            "ALTER_REPLICATION_SLOT s(FAILOVER false)",
            "DROP_REPLICATION_SLOT pg_1_sync_2 WAIT");

    private static final List<String> FORBIDDEN = List.of(
            "BASE_BACKUP",
            "UPLOAD_MANIFEST",
            "A_FUTURE_COMMAND",
            "READ_REPLICATION_SLOT s",
            "IDENTIFY_SYSTEMS",
            "BASéE_BACKUP",
            "START_REPLICATION 0/0",
            "START_REPLICATION SLOT logical 0/0",
            "START_REPLICATION SLOT \"s LOGICAL \" PHYSICAL 0/0",
            "START_REPLICATION SLOT \"s\"\" LOGICAL \" 0/0",
            "START_REPLICATION SLOT spg99_keeper LOGICAL 0/0",
            "CREATE_REPLICATION_SLOT s TEMPORARY PHYSICAL",
            "CREATE_REPLICATION_SLOT s LOGICAL pgoutput2",
            "CREATE_REPLICATION_SLOT s LOGICAL \"pgoutput\"\"/../x\"",
            "CREATE_REPLICATION_SLOT s LOGICAL \"PGOUTPUT\"",
            "DROP_REPLICATION_SLOT\"spg99_quorum\"",
            "DROP_REPLICATION_SLOT \"spg99_quorum\"",
            "ALTER_REPLICATION_SLOT Spg99_Quorum (FAILOVER)");

    private static final String WHITE_SPACE = " \t\n\r\f\013";

    private final Random random = Seed.random();

    private String respaced(String command) {
        StringBuilder text = new StringBuilder();
        for (String word : command.split(" ", -1)) {
            random.ints(random.nextInt(text.isEmpty() ? 0 : 1, 4), 0, WHITE_SPACE.length())
                    .forEach(index -> text.append(WHITE_SPACE.charAt(index)));
            text.append(word);
        }
        return text + (random.nextBoolean() ? ";\0" : "\0");
    }

    @Test
    void anAllowedCommandPassesWithAnyWhiteSpace() {
        for (int round = 0; round < 100; round++) {
            for (String command : ALLOWED) {
                String text = respaced(command);
                assertEquals(Optional.empty(), ReplicationCommands.refusal(text), text);
            }
        }
    }

    /** Padding lets a client choose where the inspected part of its query ends. */
    @Test
    void noBeginningOfAForbiddenCommandPasses() {
        for (int round = 0; round < 100; round++) {
            for (String command : FORBIDDEN) {
                String text = respaced(command);
                for (int end = 0; end <= text.length(); end++) {
                    String head = text.substring(0, end);
                    assertTrue(ReplicationCommands.refusal(head).isPresent(), head);
                }
            }
        }
    }

    @Test
    void givenANewSlot_thenItExportsASnapshotUnlessAnOptionSaysOtherwise() {
        String create = "CREATE_REPLICATION_SLOT USE_SNAPSHOT_1 LOGICAL pgoutput";
        for (String options : List.of("", " EXPORT_SNAPSHOT", " (TWO_PHASE, SNAPSHOT 'export')")) {
            assertEquals(Activity.EXPORTS_SNAPSHOT, ReplicationCommands.activity(create + options + "\0"), options);
        }
        for (String options :
                List.of(" NOEXPORT_SNAPSHOT", " USE_SNAPSHOT", " (SNAPSHOT 'nothing')", "(snapshot use)")) {
            assertEquals(Activity.OTHER, ReplicationCommands.activity(create + options + "\0"), options);
        }
    }
}
