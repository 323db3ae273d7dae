package io.spg99.gateway.session;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/**
 * The texts of one pool's named prepared statements. A text that a client has counts against the database's budget,
 * once for all clients. A few that no client has are kept, so that the next client uses the same name on the server.
 */
public final class StatementCache {

    /** @param parsing the role, and {@link SessionSettings#parsing} */
    record Key(ByteBuffer body, String parsing) {}

    /** Roughly the heap that a statement takes beyond its text. */
    private static final int STATEMENT_BYTES = 256;

    private static final int MAX_UNUSED_BYTES = 512 << 10;

    private final MemoryBudget budget;
    private final long maxSessionBytes;
    private final Map<Key, ServerStatement> shared = new HashMap<>();
    /** Shared statements that no client has, the longest unused first. */
    private final SequencedSet<ServerStatement> unused = new LinkedHashSet<>();

    private long unusedBytes;
    private long lastId;

    /** @param database the budget against which the texts count */
    public StatementCache(MemoryBudget database) {
        budget = database;
        maxSessionBytes = database.largestShare() / 2;
    }

    /** The most bytes of texts that one session may have, so that it leaves room for the others. */
    public long maxSessionBytes() {
        return maxSessionBytes;
    }

    /** An unnamed statement, whose text counts against its session's budget. */
    public ServerStatement unnamed(byte[] body, int effects) {
        return new ServerStatement(++lastId, body, effects);
    }

    /** A statement whose text is not kept. */
    public ServerStatement uncarried(int effects) {
        return new ServerStatement(++lastId, null, effects);
    }

    /**
     * A named statement, which is uncarried if there is no room. The caller must {@link #release} it.
     *
     * @param parsing empty if the settings are not known now, so that the statement cannot be shared
     */
    public ServerStatement acquire(byte[] body, Optional<String> parsing, int effects) {
        Key key = parsing.map(settings -> new Key(ByteBuffer.wrap(body), settings))
                .orElse(null);
        ServerStatement known = key == null ? null : shared.get(key);
        if ((known == null || known.references == 0) && !budget.reserve(bytes(body))) {
            return uncarried(effects);
        }
        if (known == null) {
            known = new ServerStatement(++lastId, body, effects);
            known.key = key;
            if (key != null) {
                shared.put(key, known);
            }
        } else if (unused.remove(known)) {
            unusedBytes -= bytes(body);
        }
        known.references++;
        return known;
    }

    public void release(ServerStatement statement) {
        if (!statement.carried() || --statement.references > 0) {
            return;
        }
        budget.release(bytes(statement.body()));
        unused.add(statement);
        unusedBytes += bytes(statement.body());
        while (unusedBytes > MAX_UNUSED_BYTES) {
            ServerStatement eldest = unused.removeFirst();
            unusedBytes -= bytes(eldest.body());
            if (eldest.key != null) {
                shared.remove(eldest.key);
            }
            eldest.dropBody();
        }
    }

    private static long bytes(byte[] body) {
        return (long) STATEMENT_BYTES + body.length;
    }
}
