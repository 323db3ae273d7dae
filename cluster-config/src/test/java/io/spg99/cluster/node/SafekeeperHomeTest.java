package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.cluster.dev.GuestDirectory;
import io.spg99.cluster.input.UserError;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SafekeeperHomeTest {

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void givenADirectoryThatWasUsed_thenOnlyANodeOfTheSameRecoveryOpensIt(int recovery, @TempDir Path root)
            throws IOException {
        SafekeeperHome.requireRecovery(root, recovery);
        Files.createFile(root.resolve("store.json"));

        SafekeeperHome.requireRecovery(
                GuestDirectory.ofSafekeeper(root, new SafekeeperId("sk1")).root(), recovery);

        assertTrue(assertThrows(UserError.class, () -> SafekeeperHome.requireRecovery(root, recovery + 1))
                .toString()
                .contains("from another recovery"));
    }
}
