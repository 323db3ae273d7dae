package io.spg99.server.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.server.settings.NodeRole;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeFileTest {

    @TempDir
    private Path directory;

    private void assertRefused(String text, String... hints) throws IOException {
        Path file = Files.writeString(directory.resolve("node.conf"), text);
        String message = String.valueOf(
                assertThrows(UserError.class, () -> NodeFile.read(file)).getMessage());
        for (String hint : hints) {
            assertTrue(message.contains(hint), message);
        }
        assertEquals(1, message.lines().count(), message);
    }

    @Test
    void givenAMistake_whenRead_thenOneLineSaysWhereItIs() throws IOException {
        assertRefused("spg99.node.roles = [control, router]", "line 1", "spg99.node.roles", "router", "gateway");
        assertRefused("spg99.node.roles = [control]\nspg99.cluster.seeds = [db1]", "line 2", "host:port: db1");
        assertRefused("spg99.node.roles = [safekeeper]\n\nspg99.safekeeper.id = sk4", "line 3", "sk1, sk2 or sk3");
        assertRefused(
                "spg99.node.roles = [control]\nspg99.object-storage.kind = s4", "line 2", "must be local or s3", "s4");
        assertRefused("spg99.node.roles = [control]\nspg99.object-storage.kind = s3", "s3.bucket must be set");
        assertRefused("", "spg99.node.roles is not set");
        assertRefused("spg99.node.roles = [control]\nspg99.node.name = " + "n".repeat(254), "line 2", "253 characters");
        assertRefused(
                "spg99.node.roles = [control]\nspg99.tls.extra-names = [" + "db,".repeat(401) + "]",
                "line 2",
                "400 names");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    spg99.address.advertise = 'wal.example'         | use "double quotes"
                    spg99.node.name = \u201Cwal\u201D               | use "double quotes"
                    spg99.cluster.seeds = ['wal.example:17355']     | use "double quotes"
                    spg99.node.data = /srv/spg99;                   | ends with a semicolon
                    spg99.node.name = [wal]                         | not a list
                    spg99.node.zone = "eu-1a, eu-1b"                | as in eu-central-1a
                    spg99.address.advertise = "wal.example:17355"   | without a port
                    spg99.address.bind = "https://wal.example"      | a host name or an IP address
                    spg99.address.advertise = "0.0.0.0"             | set spg99.address.bind
                    spg99.gateway.public = "postgres://wal.example" | not a URL
                    spg99.cluster.seeds = ["wal.example:173550"]    | host:port
                    spg99.cluster.seeds = ["[fd00::1]:17355"]       | use a DNS name
                    spg99.compute.ports = "20999-20000"             | must be a range of ports
                    spg99.control.port = 84430                      | must be a port
                    spg99.lifecycle.lifecycle-actions = off         | enabled or disabled
                    spg99.lifecycle.default-idle-timeout = 500ms    | from 1 second
                    spg99.lifecycle.default-postgres-version = 16   | must be 17 or 18
                    address.advertise = wal.example                 | did you mean spg99.address.advertise?
                    SPG99.gateway.port = 6543                       | did you mean spg99.gateway.port?
                    """)
    void givenALineThatWouldBeMisread_whenRead_thenItIsNamed(String line, String hint) throws IOException {
        assertRefused("spg99.node.roles = [control]\r\n" + line + "\r\n", "line 2", hint);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    endpoint = "minio.example:9000"          | s3.endpoint must be a URL with https://
                    endpoint = "10.0.0.1:9000"               | s3.endpoint must be a URL with https://
                    endpoint = "https://me:pw@minio.example" | no credentials
                    bucket = "s3://pages"                    | s3.bucket must be the bucket's name alone
                    bucket = Pages                           | lower-case
                    region = "EU (Frankfurt)"                | s3.region must be the code of a region
                    access-key = key, secret-key = ""        | s3.secret-key must be set
                    ca-file = "/dev/null"                    | s3.ca-file must name a readable file
                    """)
    void givenAMistakeInTheBucketsSettings_whenRead_thenItIsNamed(String line, String hint) throws IOException {
        assertRefused(
                "spg99.node.roles = [control]\nspg99.object-storage { kind = s3, s3.bucket = pages, s3 {\n" + line
                        + "\n} }",
                "line 3",
                hint);
    }

    @ParameterizedTest
    @ValueSource(strings = {"'swordfish'", "x:swordfish", "x@swordfish", "\"swordfish", "swordfish;", "x}swordfish"})
    void givenAPasswordThatCannotBeRead_whenRefused_thenItIsNotRepeated(String password) throws IOException {
        Path file = Files.writeString(
                directory.resolve("node.conf"),
                "spg99.node.roles = [control]\nspg99.catalog.password = " + password + "\n");
        String message = String.valueOf(
                assertThrows(UserError.class, () -> NodeFile.read(file)).getMessage());
        assertTrue(message.contains("line ") && !message.contains("swordfish"), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void givenAFileFromWindows_whenRead_thenItsValuesAreRight(String charset) throws IOException {
        String text = """
                \uFEFFspg99.node.roles = [control]\r
                spg99.node.name = "'Zo\u00EB'"\r
                spg99.catalog.password = "a\\"b;"\r
                spg99.lifecycle.default-idle-timeout = never\r
                """;
        NodeFile file =
                NodeFile.read(Files.writeString(directory.resolve("node.conf"), text, Charset.forName(charset)));
        assertEquals("'Zo\u00EB'", file.name());
        assertEquals("never", file.idleTimeout());
    }

    @Test
    void givenACommentInAnotherEncoding_whenRead_thenItDoesNoHarm() throws IOException {
        Files.writeString(directory.resolve("shared.conf"), "spg99.node.roles = [gateway]");
        Path file = Files.writeString(
                directory.resolve("node.conf"), "# Zo\u00EB\ninclude \"shared.conf\"\n", StandardCharsets.ISO_8859_1);
        assertEquals(Set.of(NodeRole.GATEWAY), NodeFile.read(file).roles());
    }

    @Test
    void givenAnInclude_whenRead_thenItIsFoundBesideTheFile() throws IOException {
        Files.writeString(directory.resolve("shared.conf"), "spg99.node.roles = [gateway]");
        Path file = Files.writeString(directory.resolve("node.conf"), "\uFEFFinclude \"shared.conf\"\r\n");
        assertEquals(Set.of(NodeRole.GATEWAY), NodeFile.read(file).roles());
    }

    @Test
    void theFileThatPackagesBringIsRight() {
        NodeFile file = NodeFile.read(Path.of("..", "distribution", "node.conf"));
        assertEquals(Set.copyOf(NodeRole.OF_NODES), file.roles());
        // Started as it is, it would not begin a platform by mistake.
        assertFalse(file.isFirst());
    }
}
