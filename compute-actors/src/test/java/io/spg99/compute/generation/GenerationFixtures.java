package io.spg99.compute.generation;

import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class GenerationFixtures {

    private GenerationFixtures() {}

    public static GenerationSpec generationSpec(
            String databaseId,
            String databaseName,
            String roleName,
            String image,
            TimelineBase base,
            int generation,
            int configured,
            ServerProfile profile,
            OptionalInt writer,
            int failures,
            Optional<Instant> wantedSince) {
        return new GenerationSpec(
                databaseId,
                databaseName,
                roleName,
                image,
                base,
                generation,
                configured,
                profile,
                writer,
                failures,
                wantedSince,
                0,
                roleName,
                false,
                WriteLimits.NONE,
                Optional.empty(),
                List.of(),
                false,
                false);
    }

    public static ComputeSettings computeSettings() {
        return ComputeSettings.at("127.0.0.1", "127.0.0.1", ServerProfile.L1);
    }
}
