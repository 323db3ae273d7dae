package io.spg99.gateway.session;

import java.util.HashMap;
import java.util.Map;

/** The statements that one session has made with SQL's PREPARE. */
final class SqlStatements {

    /** With more, it costs too much to prepare them again whenever the session gets another server connection. */
    private static final int MAX_QUICK = 250;

    private static final int MAX_QUICK_BYTES = 256 << 10;

    private final SessionMemory memory;

    /** The text for each name. */
    private Map<String, String> texts = new HashMap<>();

    private long bytes;
    /** Statements whose text is not kept. They exist only on the session's server connection. */
    private long uncarried;

    SqlStatements(SessionMemory memory) {
        this.memory = memory;
    }

    /** For reading only. */
    Map<String, String> texts() {
        return texts;
    }

    boolean anyUncarried() {
        return uncarried > 0;
    }

    boolean tooManyToMoveOften() {
        return texts.size() > MAX_QUICK || bytes > MAX_QUICK_BYTES;
    }

    /** @return whether there was room for the text */
    boolean add(String name, String text) {
        String before = texts.get(name);
        long after = bytes + bytes(name, text) - (before == null ? 0 : bytes(name, before));
        if (!memory.resize(SessionMemory.Use.SQL_STATEMENTS, after)) {
            addUncarried();
            return false;
        }
        texts.put(name, text);
        bytes = after;
        return true;
    }

    void addUncarried() {
        uncarried++;
    }

    void remove(String name) {
        String text = texts.remove(name);
        if (text == null) {
            uncarried = Math.max(0, uncarried - 1);
        } else {
            bytes -= bytes(name, text);
            memory.resize(SessionMemory.Use.SQL_STATEMENTS, bytes);
        }
    }

    void clear() {
        // An emptied HashMap would keep its table.
        texts = new HashMap<>();
        bytes = 0;
        uncarried = 0;
        memory.resize(SessionMemory.Use.SQL_STATEMENTS, 0);
    }

    private static long bytes(String name, String text) {
        return (long) SessionMemory.ENTRY_BYTES + name.length() + text.length();
    }
}
