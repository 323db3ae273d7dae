package io.spg99.gateway.session;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A prepared statement as server connections know it. It has a name that the Gateway has chosen, and is shared by all
 * clients that have prepared the same text under the same conditions.
 */
public final class ServerStatement {

    /** No client would choose a name with this prefix. */
    public static final String PREFIX = "spg99:";

    private static final byte[] NO_BODY = new byte[0];

    /** FETCH or EXECUTE, after any comments. The quantifiers are possessive, so that the match takes linear time. */
    private static final Pattern FETCH_OR_EXECUTE = Pattern.compile(
            "(?:\\s++|--[^\\n]*+|/\\*(?:[^*]++|\\*(?!/))*+\\*/)*+(?:FETCH|EXECUTE)\\b", Pattern.CASE_INSENSITIVE);

    private final byte[] name;
    /** What follows the name in a Parse message: the text, the types of parameters. */
    private byte[] body;

    private final boolean carried;

    private final int effects;
    int references;
    /** How often clients have sent a Parse of this text. */
    long parses;
    /** The key under which the cache shares it; null if it belongs to one client. */
    StatementCache.@Nullable Key key;

    /** @param body null if it is not kept */
    ServerStatement(long id, byte @Nullable [] body, int effects) {
        name = (PREFIX + Long.toHexString(id)).getBytes(StandardCharsets.US_ASCII);
        this.body = body == null ? NO_BODY : body;
        carried = body != null;
        this.effects = effects;
    }

    /** Returns the name on a server connection. The caller must not change the array. */
    @SuppressWarnings("EI_EXPOSE_REP") // Every Bind needs it, so it is not copied.
    public byte[] name() {
        return name;
    }

    /** The caller must not change the array. */
    public byte[] body() {
        return body;
    }

    /** Whether its text was kept. If not, it exists only on the connection on which its client has prepared it. */
    public boolean carried() {
        return carried;
    }

    /** No client has it any more. Server connections may still remember it, but never need its text. */
    void dropBody() {
        body = NO_BODY;
        key = null;
    }

    /** FETCH and EXECUTE return the columns of a cursor or of another statement, and PostgreSQL lets those change. */
    boolean hasFixedColumns() {
        return !FETCH_OR_EXECUTE
                .matcher(new String(body, StandardCharsets.ISO_8859_1))
                .lookingAt();
    }

    public int effects() {
        return effects;
    }
}
