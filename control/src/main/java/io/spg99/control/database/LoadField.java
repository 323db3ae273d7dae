package io.spg99.control.database;

import io.spg99.lifecycle.view.CurrentLoad;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The fields of an awake database that say how much of its machine it uses. The list of all databases sorts by each.
 */
enum LoadField {
    CPU_USED,
    WAL_BYTES_PER_SECOND,
    MEMORY_BYTES,
    LOCAL_DISK_BYTES;

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    static Optional<LoadField> parse(String word) {
        return Arrays.stream(values())
                .filter(field -> field.word().equals(word))
                .findFirst();
    }

    Number of(CurrentLoad load) {
        return switch (this) {
            case CPU_USED -> load.cpus();
            case WAL_BYTES_PER_SECOND -> load.walBytesPerSecond();
            case MEMORY_BYTES -> load.memoryBytes();
            case LOCAL_DISK_BYTES -> load.localDiskBytes();
        };
    }

    /** Returns these fields and {@code held_back}, or nothing if the load is unknown. */
    static Map<String, Object> all(Optional<CurrentLoad> known) {
        Map<String, Object> fields = new LinkedHashMap<>();
        known.ifPresent(load -> {
            Arrays.stream(values()).forEach(field -> fields.put(field.word(), field.of(load)));
            load.heldBack().ifPresent(reason -> fields.put("held_back", reason));
        });
        return fields;
    }
}
