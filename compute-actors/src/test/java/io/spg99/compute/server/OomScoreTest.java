package io.spg99.compute.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.capacity.MemoryNeed;
import io.spg99.compute.spec.GenerationSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OomScoreTest {
    private static final long GIB = 1L << 30;

    @Test
    void theLowestScoreIsAboveAllThatTheNodeCanUse() {
        assertEquals(125, OomScore.lowest(0, 2 * GIB, 16 * GIB));
        assertEquals(125, OomScore.lowest(-997, 2 * GIB, 16 * GIB));
        assertEquals(875, OomScore.lowest(750, 2 * GIB, 16 * GIB));
        assertEquals(1000, OomScore.lowest(1000, 2 * GIB, 16 * GIB));
        assertEquals(666, OomScore.lowest(0, 2 * GIB, GIB));
    }

    @Test
    void aTenantsScoreRisesInStepsWithThePartOfItsLimit() {
        assertEquals(400, OomScore.ofTenant(200, 0.09));
        assertEquals(760, OomScore.ofTenant(200, 0.68));
        assertEquals(1000, OomScore.ofTenant(200, 1.5));
    }

    @Test
    void theSystemDatabaseKeepsTheLowestScoreAtItsLimit() throws IOException {
        Process server = new ProcessBuilder("cat").start();
        try {
            Path score = Path.of("/proc/" + server.pid() + "/oom_score_adj");
            Optional<ServerUsage> full = Optional.of(new ServerUsage(Duration.ZERO, GIB));

            new OomScore("tenants", new MemoryNeed(GIB, 0)).follow(server.pid(), full);
            assertEquals("1000", Files.readString(score).strip());
            new OomScore(GenerationSpec.SYSTEM_DATABASE_ID, new MemoryNeed(GIB, 0)).follow(server.pid(), full);
            assertEquals(
                    String.valueOf(OomScore.LOWEST), Files.readString(score).strip());
        } finally {
            server.destroy();
        }
    }
}
