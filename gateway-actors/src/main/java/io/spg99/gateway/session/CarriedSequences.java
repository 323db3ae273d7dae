package io.spg99.gateway.session;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What currval and lastval return in one session. {@code session_sequences.h} describes the format. */
final class CarriedSequences {

    /** The library has the same limit. */
    static final int MAX_VALUES = 1_000;

    private static final int OID_DIGITS = 8;
    private static final int ENTRY_DIGITS = OID_DIGITS + 16;
    private static final String NONE = "0".repeat(OID_DIGITS);

    private final SessionMemory memory;
    /** The value for each OID, the least recently used first. */
    private final Map<String, String> values = new LinkedHashMap<>();

    private String last = NONE;
    private @Nullable Object version;

    CarriedSequences(SessionMemory memory) {
        this.memory = memory;
    }

    /** Identifies the current values among those of all sessions; null if there are none. */
    @Nullable
    Object version() {
        return version;
    }

    /** Adds what the library has reported. Without room it forgets the oldest values, for which currval then fails. */
    void add(String report) {
        last = report.substring(0, OID_DIGITS);
        for (int at = OID_DIGITS; at + ENTRY_DIGITS <= report.length(); at += ENTRY_DIGITS) {
            String sequence = report.substring(at, at + OID_DIGITS);
            values.remove(sequence);
            values.put(sequence, report.substring(at + OID_DIGITS, at + ENTRY_DIGITS));
        }
        while (values.size() > MAX_VALUES
                || !memory.resize(SessionMemory.Use.SEQUENCES, (long) values.size() * SessionMemory.ENTRY_BYTES)) {
            values.remove(values.keySet().iterator().next());
        }
        version = new Object();
    }

    void clear() {
        values.clear();
        last = NONE;
        version = null;
        memory.resize(SessionMemory.Use.SEQUENCES, 0);
    }

    /** The query that gives these values to a backend. It holds only a comment, which the library reads. */
    String order() {
        StringBuilder order = new StringBuilder(32 + values.size() * ENTRY_DIGITS);
        order.append("/*spg99.sequences ").append(last);
        values.forEach((sequence, value) -> order.append(sequence).append(value));
        return order.append("*/").toString();
    }
}
