package io.spg99.control.operation;

import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Readers;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/** The {@code ETag} of a database. It covers only the settings, so using the database does not change it. */
public final class SettingsTag {

    private SettingsTag() {}

    public static String of(DatabaseView view, List<String> allowedAddresses) {
        int hash = Objects.hash(
                view.size().name(),
                view.idleTimeout(),
                view.autoscale(),
                view.minProfile().name(),
                view.maxProfile().name(),
                view.poolMode().word());
        // The default leaves the tag as release 0.6.0 computes it, so that If-Match works during a rolling upgrade.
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

    /** @throws Refused if the settings have changed since the caller read one of these tags */
    static void check(List<String> wanted, DatabaseView view, List<String> allowedAddresses) {
        if (!wanted.contains("*") && !wanted.contains(of(view, allowedAddresses))) {
            throw Refused.of(
                    Refused.Kind.STALE,
                    "the settings have changed since you read them: GET them again, and retry with the new ETag");
        }
    }
}
