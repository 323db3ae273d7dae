package io.spg99.gateway.session;

import java.util.HashSet;
import java.util.Set;

/** The channels on which one session listens. */
final class Channels {

    /** An entry with the longest name. */
    private static final long CHANNEL_BYTES = SessionMemory.ENTRY_BYTES + 63;

    private final SessionMemory memory;

    private Set<String> names = new HashSet<>();
    /** There was no room for some name. Only {@code UNLISTEN *} shows that the session no longer listens on it. */
    private boolean incomplete;

    Channels(SessionMemory memory) {
        this.memory = memory;
    }

    /** For reading only. */
    Set<String> names() {
        return names;
    }

    boolean incomplete() {
        return incomplete;
    }

    void add(String name) {
        if (names.add(name) && !resize()) {
            names.remove(name);
            incomplete = true;
        }
    }

    void remove(String name) {
        names.remove(name);
        resize();
    }

    void clear() {
        // An emptied HashSet would keep its table.
        names = new HashSet<>();
        incomplete = false;
        resize();
    }

    private boolean resize() {
        return memory.resize(SessionMemory.Use.CHANNELS, names.size() * CHANNEL_BYTES);
    }
}
