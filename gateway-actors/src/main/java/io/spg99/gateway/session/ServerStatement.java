package io.spg99.gateway.session;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A text that is prepared, as server connections know it: under a name of the Gateway's, shared by all clients that
 * prepared the same text under the same conditions.
 */
public final class ServerStatement {

    /** No client would choose a name that begins so. */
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
    /** Under which the cache shares it; null if it belongs to one client. */
    StatementCache.@Nullable Key key;

    /** @param body null if it is not kept */
    ServerStatement(long id, byte @Nullable [] body, int effects) {
        name = (PREFIX + Long.toHexString(id)).getBytes(StandardCharsets.US_ASCII);
        this.body = body == null ? NO_BODY : body;
        carried = body != null;
        this.effects = effects;
    }

    /** The name on a server connection. Not to be changed. */
    @SuppressWarnings("EI_EXPOSE_REP") // Written to a buffer for every Bind: a copy each time would be waste.
    public byte[] name() {
        return name;
    }

    /** Not to be changed. */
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
