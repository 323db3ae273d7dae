package io.spg99.lifecycle.http;

import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Readers;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.StoredSettings;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/** The {@code ETag} of a database. It covers only the settings, so using the database does not change it. */
final class SettingsTag {

    private SettingsTag() {}

    static String of(DatabaseView view, List<String> allowedAddresses) {
        int hash = Objects.hash(
                view.size().name(),
                view.idleTimeout(),
                view.autoscale(),
                view.minProfile().name(),
                view.maxProfile().name(),
                view.poolMode().word());
        // The default leaves the tag as older nodes compute it, so that If-Match works during a rolling upgrade.
        Retention retention = StoredSettings.tunables(view).retention();
        if (!retention.equals(Retention.DEFAULT)) {
            hash = Objects.hash(
                    hash,
                    retention.formatHistory(),
                    retention.expiresAt().map(Instant::toString).orElse(""));
        }
        Readers readers = view.readers().settings();
        if (!readers.equals(Readers.NONE)) {
            hash = Objects.hash(hash, readers.logicalReplication(), readers.replicas());
        }
        Limits limits = view.limits();
        if (!limits.equals(Limits.NONE)) {
            hash = Objects.hash(hash, limits.maxStorageBytes(), limits.maxWalRate());
        }
        if (!allowedAddresses.isEmpty()) {
            hash = Objects.hash(hash, allowedAddresses);
        }
        if (!view.more().isEmpty()) {
            hash = Objects.hash(hash, new TreeMap<>(view.more()).toString());
        }
        return "\"%08x\"".formatted(hash);
    }

    /** @throws ApiError 412 if the settings have changed since the ETag in If-Match */
    static void check(ApiRequest request, DatabaseView view, List<String> allowedAddresses) {
        String tag = of(view, allowedAddresses);
        boolean right = request.header("If-Match")
                .filter(wanted -> Arrays.stream(wanted.split(",", -1))
                        .map(String::strip)
                        .noneMatch(word -> word.equals("*") || word.equals(tag)))
                .isEmpty();
        if (!right) {
            throw ApiError.preconditionFailed(
                    "the settings have changed since you read them: GET them again, and retry with the new ETag");
        }
    }
}
