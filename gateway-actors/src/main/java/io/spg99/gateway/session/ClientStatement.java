package io.spg99.gateway.session;

/** A prepared statement as its client knows it. */
public final class ClientStatement {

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
