package io.spg99.operations.recovery;

import io.spg99.base.input.UserError;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Finds a platform in a bucket, for the commands that have no master key to name it. */
final class PlatformChoice {

    private PlatformChoice() {}

    /**
     * Blocks.
     *
     * @param chosen the value of {@code --platform}, which only a bucket with several platforms needs
     * @param undone what the command has not done if it refuses, such as "copied"
     */
    static TimelineId find(PlatformSite site, ObjectStore bucket, Optional<String> chosen, String undone)
            throws IOException {
        List<String> found = bucket.listDirectories("system/").stream()
                .filter(name -> name.matches("[0-9a-f]{32}"))
                .toList();
        if (found.isEmpty()) {
            throw new UserError(("%s is empty, or has no platform in it, so nothing was %s: give the same --data,"
                            + " --config and environment as the platform has")
                    .formatted(site.bucketName(), undone));
        }
        if (chosen.map(id -> !found.contains(id)).orElse(found.size() > 1)) {
            throw new UserError("choose a platform of %s with --platform: %s"
                    .formatted(site.bucketName(), String.join(", ", found)));
        }
        return new TimelineId(chosen.orElse(found.getFirst()));
    }
}
