package io.spg99.server.storage;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.server.dev.GuestDirectory;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SafekeeperFilesTest {

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void givenADirectoryThatWasUsed_thenOnlyANodeOfTheSameRecoveryOpensIt(int recovery, @TempDir Path root)
            throws IOException {
        SafekeeperFiles.requireRecovery(root, recovery);
        Files.createFile(root.resolve("store.json"));

        SafekeeperFiles.requireRecovery(
                GuestDirectory.ofSafekeeper(root, new SafekeeperId("sk1")).root(), recovery);

        assertTrue(assertThrows(UserError.class, () -> SafekeeperFiles.requireRecovery(root, recovery + 1))
                .toString()
                .contains("from another recovery"));
    }
}
