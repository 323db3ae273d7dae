package io.spg99.pgwire;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The word that a scanner is reading. It is hashed byte by byte, so a keyword is recognised without an allocation. */
final class SqlWord {

    /** What a word means, as the first of a statement or anywhere in it. */
    enum Keyword {
        NONE,
        BEGIN("begin", "start"),
        COMMIT("commit", "end"),
        ROLLBACK("rollback", "abort"),
        SET("set"),
        RESET("reset"),
        PREPARE("prepare"),
        EXECUTE("execute"),
        EXPLAIN("explain"),
        TRANSACTION("transaction"),
        /** A SET with one of these words ends with the transaction. */
        LOCAL("local", "constraints"),
        /** These words may come before TEMP. */
        BEFORE_TEMP("create", "replace", "global", "into"),
        TEMP("temp", "temporary"),
        WITH("with"),
        HOLD("hold"),
        FIRST_LISTEN("listen"),
        FIRST_PREPARE("deallocate"),
        FIRST_LOAD("load"),
        FIRST_OPAQUE("do", "call"),
        FIRST_UNDO("unlisten", "drop", "close"),
        FIRST_DISCARD("discard"),
        SET_CONFIG("set_config"),
        HIDDEN("setseed", "dblink_connect", "dblink_connect_u");

        @SuppressWarnings("ImmutableEnumChecker") // the list of List.of() is immutable
        private final List<String> spellings;

        Keyword(String... spellings) {
            this.spellings = List.of(spellings);
        }
    }

    /** The table of keywords has open addressing. Its size is a power of two, well above their number. */
    private static final int SLOTS = 256;

    private static final long[] HASHES = new long[SLOTS];
    private static final Keyword[] MEANINGS = new Keyword[SLOTS];

    private static final long HASH_SEED = 0xcbf29ce484222325L;
    private static final long PRIME = 0x100000001b3L;

    static {
        for (Keyword word : Keyword.values()) {
            for (String text : word.spellings) {
                long hash = hash(text);
                int slot = slot(hash);
                while (MEANINGS[slot] != null) {
                    slot = (slot + 1) & (SLOTS - 1);
                }
                HASHES[slot] = hash;
                MEANINGS[slot] = word;
            }
        }
    }

    private static long hash(String word) {
        long hash = HASH_SEED;
        for (byte b : word.getBytes(StandardCharsets.US_ASCII)) {
            hash = (hash ^ b) * PRIME;
        }
        return hash;
    }

    private static int slot(long hash) {
        return (int) (hash ^ hash >>> 32) & (SLOTS - 1);
    }

    private static final long PG_TEMP = hash("pg_temp");

    /** The start of the word. PostgreSQL ignores the rest of a name too. */
    private final byte[] bytes = new byte[Protocol.MAX_NAME_BYTES];

    private long hash;
    private int length;

    void begin() {
        hash = HASH_SEED;
        length = 0;
    }

    void add(byte b) {
        hash = (hash ^ b) * PRIME;
        if (length < bytes.length) {
            bytes[length] = b;
        }
        length++;
    }

    int length() {
        return length;
    }

    byte firstByte() {
        return bytes[0];
    }

    Keyword keyword() {
        int slot = slot(hash);
        while (MEANINGS[slot] != null) {
            if (HASHES[slot] == hash) {
                return MEANINGS[slot];
            }
            slot = (slot + 1) & (SLOTS - 1);
        }
        return Keyword.NONE;
    }

    boolean isPgTemp() {
        return length == 7 && hash == PG_TEMP;
    }

    /** Whether the word begins with {@code pg_}, and is longer than {@code pg_temp}. */
    boolean isLongSystemName() {
        return length > 7 && bytes[0] == 'p' && bytes[1] == 'g' && bytes[2] == '_';
    }

    String text(Charset charset) {
        return new String(bytes, 0, Math.min(length, bytes.length), charset);
    }
}
