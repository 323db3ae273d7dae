package io.spg99.client.transfer;

import static io.spg99.client.transfer.TransferFixtures.importOptions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an import reads and changes in the output of pg_dump and pg_restore. */
class ArchiveTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            TABLE public PUBLICATION postgres                    | OBJECTS
            EXTENSION - citext                                   | OBJECTS
            ACL public TABLE item postgres                       | PRIVILEGES
            DEFAULT ACL - DEFAULT PRIVILEGES FOR TABLES postgres | PRIVILEGES
            MATERIALIZED VIEW DATA public revenue postgres       | LAST
            COMMENT - EVENT TRIGGER on_ddl postgres              | LAST
            ACL pg_catalog FUNCTION pg_stat_reset() postgres     | NEVER
            PUBLICATION TABLE public orders item postgres        | NEVER
            EXTENSION - neon                                     | NEVER
            COMMENT - EXTENSION "uuid-ossp"                      | NEVER
            """)
    void eachEntryHasItsPass(String entry, Restore.Pass pass) {
        assertEquals(pass, Restore.pass(entry, importOptions(1, List.of(), List.of("uuid-ossp"))));
    }

    @Test
    void aQuotedNameDoesNotEndAGrant() throws IOException {
        BufferedReader script = new BufferedReader(new StringReader("""
                \\restrict key
                -- Name: TABLE "odd; Type: ACL
                GRANT ALL ON TABLE "a;
                -- ""b'" TO c;
                RESET SESSION AUTHORIZATION;
                """));

        assertEquals("GRANT ALL ON TABLE \"a;\n-- \"\"b'\" TO c", Privileges.next(script));
        assertEquals("RESET SESSION AUTHORIZATION", Privileges.next(script));
        assertEquals("", Privileges.next(script));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            search_path | "$user", Public,"a, ""b" | E'$user', E'public', E'a, "b'
            search_path | ""                       | E''
            DateStyle   | ISO, it's                | E'ISO, it''s'
            """)
    void aStoredSettingBecomesSql(String name, String value, String sql) {
        assertEquals(sql, new SourceSettings.Setting(Optional.empty(), name, value).sqlValue());
    }
}
