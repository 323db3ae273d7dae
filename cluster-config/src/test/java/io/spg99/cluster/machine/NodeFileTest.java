package io.spg99.cluster.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.cluster.input.UserError;
import io.spg99.cluster.node.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    }

    @Test
    void theFileThatPackagesBringIsRight() {
        NodeFile file = NodeFile.read(Path.of("..", "distribution", "node.conf"));
        assertEquals(Set.copyOf(Role.OF_NODES), file.roles());
        // Started as it is, it would not begin a platform by mistake.
        assertFalse(file.isFirst());
    }
}
