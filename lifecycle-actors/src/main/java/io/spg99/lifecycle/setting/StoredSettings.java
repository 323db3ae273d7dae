package io.spg99.lifecycle.setting;

import io.spg99.base.time.Durations;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Readers;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.ValueType;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the place where a setting is stored. The settings that are named here have fields of their own, which earlier
 * releases read. Every other setting is an entry of {@link Tunables#more}, and needs no code in this class.
 */
public final class StoredSettings {

    private StoredSettings() {}

    /** @param addresses the allowed addresses, which only the catalog has */
    public static String value(DatabaseSetting setting, DatabaseView view, List<String> addresses) {
        return switch (setting) {
            case SIZE -> view.targetProfile().name();
            case IDLE_TIMEOUT -> view.idleTimeout();
            case MIN_PROFILE -> view.minProfile().name();
            case MAX_PROFILE -> view.maxProfile().name();
            case AUTOSCALE -> String.valueOf(view.autoscale());
            case POOL_MODE -> view.poolMode().word();
            case ALLOWED_ADDRESSES -> ValueType.Addresses.format(addresses);
            case LOGICAL_REPLICATION -> String.valueOf(view.readers().logicalReplication());
            case REPLICAS -> String.valueOf(view.readers().replicas());
            case MAX_STORAGE_BYTES -> LimitKind.STORAGE.format(view.limits());
            case MAX_WAL_RATE -> LimitKind.WAL_RATE.format(view.limits());
            case HISTORY_RETENTION -> view.history().historyRetention();
            case EXPIRES_AT -> view.history().expiresAt().map(Instant::toString).orElse(ValueType.NEVER);
            case OUTGOING_CONNECTIONS -> String.valueOf(OutgoingConnections.areAllowed(view));
            default -> setting.valueIn(view.more());
        };
    }

    public static Tunables tunables(DatabaseView view) {
        Duration history = Durations.parse(view.history().historyRetention()).orElseThrow();
        Tunables stored = new Tunables(
                IdleTimeout.parse(view.idleTimeout()).orElse(IdleTimeout.DEFAULT),
                view.autoscale(),
                view.minProfile(),
                view.maxProfile(),
                view.poolMode(),
                view.minProfileChosen(),
                view.maxProfileChosen(),
                new Retention(history, view.history().expiresAt()),
                view.readers().settings(),
                view.limits(),
                view.more());
        return OutgoingConnections.isCopy(view)
                ? OutgoingConnections.with(stored, OutgoingConnections.areAllowed(view))
                : stored;
    }

    /** The caller stores the allowed addresses, and the four settings of the size, which depend on each other. */
    public static Tunables with(Tunables old, DatabaseSetting setting, String value) {
        Readers readers = old.readers();
        Retention kept = old.retention();
        return switch (setting) {
            case SIZE, MIN_PROFILE, MAX_PROFILE, AUTOSCALE, ALLOWED_ADDRESSES -> old;
            case IDLE_TIMEOUT -> old.with(IdleTimeout.parse(value).orElseThrow(), old.poolMode(), old.more());
            case POOL_MODE -> old.with(old.idleTimeout(), PoolMode.parse(value).orElseThrow(), old.more());
            case LOGICAL_REPLICATION -> old.with(new Readers(Boolean.parseBoolean(value), readers.replicas()));
            case REPLICAS -> old.with(new Readers(readers.logicalReplication(), Integer.parseInt(value)));
            case MAX_STORAGE_BYTES ->
                old.with(LimitKind.STORAGE.parse(value, old.limits()).orElseThrow());
            case MAX_WAL_RATE ->
                old.with(LimitKind.WAL_RATE.parse(value, old.limits()).orElseThrow());
            case HISTORY_RETENTION ->
                old.with(new Retention(Durations.parse(value).orElseThrow(), kept.expiresAt()));
            case EXPIRES_AT -> old.with(new Retention(kept.history(), ValueType.Expiry.time(value)));
            default -> {
                Map<String, String> more = new HashMap<>(old.more());
                more.put(setting.field(), value);
                // A database that does not use the setting keeps its bytes and its ETag.
                // Outgoing connections stay stored once they were, because a missing value can mean off.
                if (setting != DatabaseSetting.OUTGOING_CONNECTIONS
                        || !old.more().containsKey(setting.field())) {
                    more.remove(setting.field(), setting.defaultValue());
                }
                yield old.with(old.idleTimeout(), old.poolMode(), more);
            }
        };
    }
}
