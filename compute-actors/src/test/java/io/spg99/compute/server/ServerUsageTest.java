package io.spg99.compute.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class ServerUsageTest {

    @Test
    void givenAProcess_whenItUsesMore_thenThatIsSeen() {
        long self = ProcessHandle.current().pid();
        ServerUsage before = ServerUsage.ofTree(self, Optional.empty()).orElseThrow();
        assertTrue(before.cpu().compareTo(Duration.ZERO) > 0);
        ByteBuffer more = ByteBuffer.allocateDirect(64 << 20); // filled with zeros, so it is there
        ServerUsage after = ServerUsage.ofTree(self, Optional.empty()).orElseThrow();
        assertTrue(after.memory() - before.memory() > 48 << 20, () -> before + " " + after);
        assertEquals(0, more.get(0));
        assertTrue(after.cpu().compareTo(before.cpu()) >= 0);
    }

    @Test
    void givenAProcessThatIsGone_thenNothing() {
        assertEquals(Optional.empty(), ServerUsage.ofTree(Integer.MAX_VALUE, Optional.empty()));
    }

    @Test
    void givenAMachineWithLargerPages_whenItsPageSizeIsRead_thenItIsTheirs(@TempDir Path directory) throws IOException {
        Path auxiliary = directory.resolve("auxv");
        ByteBuffer words = ByteBuffer.allocate(32).order(ByteOrder.nativeOrder());
        words.putLong(16).putLong(6).putLong(6).putLong(65536);
        Files.write(auxiliary, words.array());

        assertEquals(65536, ServerUsage.pageSize(auxiliary));
        assertEquals(4096, ServerUsage.pageSize(directory.resolve("none")));
    }
}
