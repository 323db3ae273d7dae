package io.spg99.server.control;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.operations.files.RecoveryNumber;
import io.spg99.server.directory.NodeDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdminAccessTest {

    @TempDir
    private Path data;

    @Test
    void aNewPlatformNeedsNoCatalogForItsBootstrapKey_untilItHasOne() throws IOException {
        assertFalse(AdminAccess.requiresCatalog(data));
        AdminAccess.requireCatalog(data);
        assertTrue(AdminAccess.requiresCatalog(data));
    }

    @Test
    void aRecoveredPlatformNeedsItsCatalog_becauseTheBootstrapKeyMayBeRevokedThere() throws IOException {
        RecoveryNumber.write(NodeDirectory.pki(data), 1);
        assertTrue(AdminAccess.requiresCatalog(data));
    }
}
