package io.spg99.lifecycle.setting;

import io.spg99.lifecycle.model.Limits;
import io.spg99.settings.ByteLimit;
import io.spg99.settings.DatabaseSetting;
import java.util.Optional;

/** Converts each of the two {@link Limits} to and from the text of its setting. */
public enum LimitKind {
    STORAGE(DatabaseSetting.MAX_STORAGE_BYTES),
    WAL_RATE(DatabaseSetting.MAX_WAL_RATE);

    public static final String NONE = ByteLimit.NONE;

    private final DatabaseSetting setting;

    LimitKind(DatabaseSetting setting) {
        this.setting = setting;
    }

    public Optional<Long> of(Limits limits) {
        return this == STORAGE ? limits.maxStorageBytes() : limits.maxWalRate();
    }

    /** Returns {@code limits} with this one as {@code text} says, or empty if the text breaks its rule. */
    public Optional<Limits> parse(String text, Limits limits) {
        return type().parse(text.strip()).map(value -> with(type().json(value), limits));
    }

    public String format(Limits limits) {
        return of(limits).map(type()::format).orElse(NONE);
    }

    private Limits with(Optional<Long> value, Limits limits) {
        return this == STORAGE ? new Limits(value, limits.maxWalRate()) : new Limits(limits.maxStorageBytes(), value);
    }

    private ByteLimit type() {
        return (ByteLimit) setting.type();
    }
}
