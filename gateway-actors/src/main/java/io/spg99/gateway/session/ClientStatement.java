package io.spg99.gateway.session;

import java.util.Arrays;

/** A prepared statement as its client knows it. */
public final class ClientStatement {

    private static final byte[] NO_TYPES = new byte[0];

    public final ServerStatement server;
    /** The unnamed statement is also unnamed on a server connection, and no other client shares it. */
    public final boolean unnamed;
    /** Fingerprint of the description that the client was given; zero if it asked for none. */
    public long described;
    /** A server connection has just described other columns, so the request that waited for that must fail. */
    public boolean stale;

    /** It can be prepared on another server connection. */
    public final boolean carried;

    /** The number of the client's Parse among all those of this text. */
    final long parse;

    /** The types of the parameters that the client was given, encoded as at the end of a Parse; empty if none. */
    private byte[] parameterTypes = NO_TYPES;

    /** Their fingerprint; zero if there are none. */
    long describedParameters;

    public ClientStatement(ServerStatement server, boolean unnamed) {
        this.server = server;
        this.unnamed = unnamed;
        carried = server.carried();
        parse = ++server.parses;
    }

    /** Records the description that the client was given. */
    public void rememberDescription(long fingerprint) {
        described = fingerprint;
    }

    public void rememberParameterTypes(byte[] types) {
        parameterTypes = types;
        describedParameters = StatementCopy.fingerprint(types);
    }

    public int parameterBytes() {
        return parameterTypes.length;
    }

    /**
     * What follows the name in a Parse that prepares this statement again. It names the types of the parameters if the
     * client knows them. The client encodes its values for those, and a migration could make PostgreSQL infer others.
     */
    public byte[] bodyToPrepareAgain() {
        byte[] body = server.body();
        if (parameterTypes.length == 0) {
            return body;
        }
        int textEnd = 0;
        while (textEnd < body.length && body[textEnd] != 0) {
            textEnd++;
        }
        byte[] typed = Arrays.copyOf(body, textEnd + 1 + parameterTypes.length);
        System.arraycopy(parameterTypes, 0, typed, textEnd + 1, parameterTypes.length);
        return typed;
    }

    /** Marks the statement as stale if a server connection describes it differently from what the client was given. */
    public void checkDescription(long fingerprint) {
        stale = described != fingerprint && server.hasFixedColumns();
        if (!stale) {
            described = fingerprint;
        }
    }

    /** Returns whether the statement is stale, and clears the mark, because the old columns may return later. */
    public boolean takeStale() {
        boolean was = stale;
        stale = false;
        return was;
    }
}
