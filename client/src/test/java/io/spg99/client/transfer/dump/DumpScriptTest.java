package io.spg99.client.transfer.dump;

import static io.spg99.client.transfer.dump.Dumps.assertRefused;
import static io.spg99.client.transfer.dump.Dumps.read;
import static io.spg99.client.transfer.dump.Dumps.utf8;
import static io.spg99.client.transfer.dump.Dumps.whole;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DumpScriptTest {

    @ParameterizedTest
    @CsvSource({
        "UTF8, UTF-8, false, false, ä€😀",
        "UTF8, UTF-8, true, false, ä€😀",
        "UTF8, UTF-8, false, true, ä€😀",
        "UTF8, UTF-16LE, true, true, ä€😀",
        "SQL_ASCII, UTF-8, false, false, ä",
        "LATIN1, ISO-8859-1, false, false, äÿ",
        "LATIN1, ISO-8859-1, false, true, äÿ",
        "LATIN1, UTF-8, true, true, äÿ",
        "WIN1251, windows-1251, false, false, яЁ",
        // The second byte of this character is a backslash.
        "SJIS, windows-31j, false, false, 表"
    })
    void theTextIsTheSameHoweverItWasSaved(String declared, Charset saved, boolean mark, boolean crlf, String word)
            throws IOException {
        String statement = "SELECT E'%s', 'two\nlines', 'windows\r\nlines'".formatted(word);
        String rows = (word + "\t\\N\n").repeat(5000);
        String dump = whole(
                "SET client_encoding = '%s';\n%s;\nCOPY t FROM stdin;\n%s\\.".formatted(declared, statement, rows));

        String file = (mark ? "\uFEFF" : "") + (crlf ? dump.replace("\n", "\r\n") : dump);

        assertEquals(List.of(statement, "COPY t FROM stdin", rows), read(saved(file, saved)));
    }

    @Test
    void textThatDoesNotFitItsEncodingIsRefused() {
        Charset latin1 = Charset.forName("ISO-8859-1");
        assertRefused("line 2: the text is not valid UTF-8", () -> read(saved("\nSELECT 'ä';", latin1)));
        assertRefused(
                "not valid in its encoding",
                () -> read(saved("SET client_encoding = 'WIN1252'; SELECT '\u0081';", latin1)));
        assertRefused("--encoding=UTF8", () -> read(utf8("SET client_encoding = 'EUC_JP';")));
        assertRefused(
                "line 2: the encoding changes",
                () -> read(utf8("SET client_encoding = 'UTF8';\nSET client_encoding = 'LATIN1';")));
    }

    @Test
    void theCommandsOfPgDumpAndWhatCleanDropsAreLeftOut() throws IOException {
        String dump = whole("""
                \\restrict aB3
                SET row_security = off;
                DROP DATABASE "My db";
                CREATE DATABASE "My db";
                \\unrestrict aB3
                \\encoding SQL_ASCII
                \\connect -reuse-previous=on "dbname='My db'"
                CREATE OR REPLACE VIEW public.v AS
                SELECT
                    NULL::integer AS id;
                ALTER TABLE ONLY public.t DROP CONSTRAINT t_pkey;
                SELECT pg_catalog.lo_unlink('16529');
                DROP TABLE public.t;
                CREATE TABLE public.t ();
                \\connect -reuse-previous=on "dbname='My db'"
                DROP TABLE public.t;
                """);

        assertEquals(
                List.of(
                        "SET row_security = off",
                        "CREATE DATABASE \"My db\"",
                        "CREATE TABLE public.t ()",
                        "DROP TABLE public.t"),
                read(utf8(dump)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\\! echo secret",
                "\\!secret",
                "\\i secret.sql",
                "\\copy t FROM PROGRAM 'secret'",
                "\\set secret `id`",
                "SELECT 1; \\o secret",
                "\\restrict a \\! secret",
                "\\encoding LATIN1",
                "\\echo a \\\\ SELECT secret;",
                "\\set AUTOCOMMIT off",
                "\\connect shop postgres secret",
                "\\connect postgres://a:secret@db/shop",
                "\\connect -reuse-previous=on \"dbname='a'\" \\! secret"
            })
    void everyOtherPsqlCommandIsRefusedWithItsLine(String command) {
        String message = assertRefused("line 5: \\", () -> read(utf8(whole("SET a = 1;\n" + command))));

        assertFalse(message.contains("secret"), message);
    }

    @Test
    void aFileOfSeveralDatabasesIsRefused() {
        assertRefused("pg_dumpall", () -> read(utf8("--\n-- PostgreSQL database cluster dump\n--\nCREATE ROLE a;")));
        assertRefused("line 2: \\connect changes", () -> read(utf8("\\connect a\n\\connect b")));
        assertRefused("line 2: \\connect changes", () -> read(utf8("CREATE TABLE t ();\n\\connect b")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\\c shop",
                "\\c shop;",
                "\\c \"My shop\" app",
                "\\c 'shop'",
                "\\connect - app",
                "\\c postgres\nCREATE USER app;\nCREATE DATABASE shop;\n\\c shop -- enter it",
                "\\set ON_ERROR_STOP on",
                "\\echo 'Loading\\n'",
                "\\encoding utf-8",
                "\\dt+"
            })
    void aPsqlCommandThatNeedsNoEffectIsPassedOver(String command) throws IOException {
        assertEquals(
                "CREATE TABLE t ()",
                read(utf8(command + "\nCREATE TABLE t ();")).getLast());
    }

    /** Only the end of a statement can be the end of a file that somebody has edited. */
    @Test
    void aDumpCutOffAnywhereBeforeItsLastCommentIsRefusedOrReported() throws IOException {
        String rows = "SET a = 1;\nCOPY t FROM stdin;\n1\n\\.";
        String entry = "\n-- Name: t; Type: TABLE; Schema: public; Owner: a\nALTER TABLE t OWNER TO a;";
        String dump = whole(rows + entry);
        int afterRows = dump.indexOf(entry);
        for (int end = dump.indexOf("SET"); end < dump.indexOf("complete"); end++) {
            String cut = dump.substring(0, end);
            boolean isWhole = end >= afterRows + entry.length() || (end >= afterRows && !cut.contains("Name: t"));
            if (isWhole && !cut.endsWith("\n-") && !cut.strip().endsWith("database dump")) {
                DumpScript script = new DumpScript(ScriptText.exact(utf8(cut)), List.of());
                while (script.next().isPresent()) {}
                assertTrue(script.lacksLastComment(), cut);
            } else {
                assertRefused("truncated", () -> read(utf8(cut)));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-- PostgreSQL database dump complete\n--\n",
                "-- PostgreSQL database dump complete",
                "-- PostgreSQL database dump complete\n\\unrestrict aB3",
                "-- PostgreSQL database dump complete\n\uFEFF",
                ""
            })
    void aSchemaAndItsRowsCanBeJoined(String endOfSchema) throws IOException {
        String file = "-- PostgreSQL database dump\nCREATE TABLE t (a int);\n" + endOfSchema
                + whole("\\restrict k\nCOPY t FROM stdin;\n1\n\\.");

        assertEquals(List.of("CREATE TABLE t (a int)", "COPY t FROM stdin", "1\n"), read(utf8(file)));
        DumpScript script = new DumpScript(ScriptText.exact(utf8(file)), List.of());
        while (script.next().isPresent()) {}
        assertEquals(endOfSchema.isEmpty() ? Optional.of(4L) : Optional.empty(), script.earlyHeader());
        assertFalse(script.lacksLastComment());
    }

    @Test
    void aJoinedPartThatEndsBeforeAnAnnouncedObjectIsRefused() {
        String cut = "-- PostgreSQL database dump\nCREATE TABLE t ();\n-- Name: u; Type: TABLE; Schema: s; Owner: a\n";

        assertRefused("a second dump begins on line 5", () -> read(utf8(cut + whole("SELECT 1;"))));
    }

    private static InputStream saved(String text, Charset charset) {
        return new ByteArrayInputStream(text.getBytes(charset));
    }
}
