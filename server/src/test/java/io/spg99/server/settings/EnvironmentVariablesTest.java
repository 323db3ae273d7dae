package io.spg99.server.settings;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnvironmentVariablesTest {

    /** A name that ends with an underscore is a prefix, and one that ends with _H guards a header. */
    private static final Pattern NAME = Pattern.compile("\\bSPG99_[A-Z0-9_]*[A-Z0-9]\\b(?<!_H)");

    /** These are a macro, an error's text, a slot, and the slip of a test. */
    private static final Set<String> NO_VARIABLES =
            Set.of("SPG99_VERSION_HEADER", "SPG99_NO_AGENT", "SPG99_KEEPER", "SPG99_BUCKET_KEYS_FILE");

    /** Other hidden directories belong to git, to tools or to a platform. */
    private static final Pattern SKIPPED =
            Pattern.compile("target|node_modules|\\.(?!ci$|github$|mvn$).*|EnvironmentVariables(?:Test)?\\.java");

    private static void check(String name, String value) {
        EnvironmentVariables.check(Map.of(name, value), ConfigFactory.empty(), () -> "");
    }

    @Test
    void eachVariableThatTheProjectNamesIsKnown_andNoOther() throws IOException {
        Map<String, Path> named = new TreeMap<>();
        collect(Path.of(".."), named);
        named.keySet().removeAll(NO_VARIABLES);

        named.forEach(
                (name, file) -> assertDoesNotThrow(() -> check(name, "x"), "add it to EnvironmentVariables: " + file));
        assertEquals(EnvironmentVariables.known(), named.keySet());
    }

    private static void collect(Path directory, Map<String, Path> named) throws IOException {
        for (Path path : FileTree.children(directory)) {
            if (SKIPPED.matcher(String.valueOf(path.getFileName())).matches()) {
                continue;
            }
            if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                collect(path, named);
            } else if (Files.isRegularFile(path) && Files.size(path) < 1 << 20) {
                String text = Files.readString(path, StandardCharsets.ISO_8859_1);
                if (text.contains("SPG99_")) {
                    NAME.matcher(text).results().forEach(name -> named.putIfAbsent(name.group(), path));
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            SPG99_BUCKET_KEYS_FILE, /etc/keys, SPG99_BUCKET_KEY_FILE
            SPG99_BACKUP_KEYFILE,   /etc/keys, SPG99_BACKUP_KEY_FILE
            SPG99_S3_SECRETKEY,     swordfish, SPG99_S3_SECRET_KEY
            SPG99_JAVA_OPTIONS,     -Xmx1g,    SPG99_JAVA_OPTS
            SPG99_GATEWAY_PORT,     6432,      SPG99_GATEWAY_PUBLIC
            SPG99_NODES_NAME,       db1,       SPG99_NODE_NAME
            """)
    void anUnknownVariableIsRefusedWithTheNearestName(String name, String value, String nearest) {
        assertEquals(
                "the environment variable %s is unknown; did you mean %s? Otherwise unset it".formatted(name, nearest),
                assertThrows(UserError.class, () -> check(name, value)).getMessage());
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            SPG99_SERVICE_HOST,                10.0.0.7
            SPG99_SERVICE_PORT,                6432
            SPG99_API_SERVICE_PORT_HTTP_ALT,   8080
            SPG99_PORT,                        tcp://10.0.0.7:6432
            SPG99_GATEWAY_PORT,                tcp://10.0.0.7:6432
            SPG99_API_PORT_8080_TCP,           tcp://10.0.0.7:8080
            SPG99_API_PORT_8080_TCP_ADDR,      10.0.0.7
            SPG99_API_PORT_8080_TCP_PORT,      8080
            SPG99_DB_2_PORT_53_UDP_PROTO,      udp
            SPG99_NAME,                        /app/spg99
            SPG99_ENV_POSTGRES_USER,           app
            """)
    void whatKubernetesAndDockerSetForOtherContainersIsAccepted(String name, String value) {
        assertDoesNotThrow(() -> check(name, value));
    }

    @Test
    void aVariableThatTheSettingsFileOrItsIncludeUsesIsAccepted(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("more.conf"), "spg99.catalog.password = ${?SPG99_OUR_PASSWORD}");
        SettingsSyntax file = new SettingsSyntax(Files.writeString(directory.resolve("node.conf"), """
                include "more.conf"
                # ${SPG99_IN_COMMENT}
                spg99.node.name = db${?SPG99_OUR_NUMBER}
                """));

        EnvironmentVariables.check(
                Map.of("SPG99_OUR_PASSWORD", "x", "SPG99_OUR_NUMBER", "1"), file.parse(), file::source);

        assertThrows(
                UserError.class,
                () -> EnvironmentVariables.check(Map.of("SPG99_IN_COMMENT", "x"), file.parse(), file::source));
    }

    @Test
    void anEmptyVariableForTheBucketKeysIsRefused_unlessTheFileDecides() {
        String message = assertThrows(UserError.class, () -> check("SPG99_BUCKET_KEY_FILE", " "))
                .toString();
        assertTrue(message.contains("empty environment variable, such as SPG99_BUCKET_KEY_FILE"), message);

        EnvironmentVariables.check(
                Map.of("SPG99_BUCKET_KEY_FILE", ""),
                ConfigFactory.parseString("spg99.object-storage.key-file = \"\""),
                () -> "");
    }
}
