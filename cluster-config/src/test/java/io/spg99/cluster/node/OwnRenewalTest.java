package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.spg99.cluster.pki.PlatformPki;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnRenewalTest {

    @Test
    void anUnexpectedFailureDoesNotReachTheScheduler(@TempDir Path pki) throws IOException {
        PlatformPki authority = PlatformPki.open(pki, Clock.systemUTC());
        assertDoesNotThrow(() -> OwnRenewal.renew(authority, () -> {
            throw new IllegalStateException("no hosts");
        }));
    }
}
