package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.storage.postgres.NativeLibrary;
import io.spg99.testing.rules.AlsoOnPostgres18;
import io.spg99.testing.rules.Slow;
import java.nio.file.Path;
import java.sql.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The other tests also pass without the library, on the Gateway's slower path. This test reports when they do. */
@ExtendWith(SharedPostgres.class)
@AlsoOnPostgres18
@Slow
class SessionLibraryTest {

    @Test
    void givenTheLibraryWasBuilt_thenTheSharedServerLoadsIt(TestPostgres postgres, @TempDir Path directory)
            throws Exception {
        assumeTrue(
                NativeLibrary.install("spg99_session", directory).isPresent(),
                "no C compiler: the Gateway's tests ran without spg99_session");
        try (Connection admin = postgres.admin()) {
            String loaded = GatewayFixture.query(admin, "SHOW shared_preload_libraries");
            assertTrue(loaded.contains("spg99_session"), loaded);
        }
    }
}
