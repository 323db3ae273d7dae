package io.spg99.gateway.session;

/**
 * A shared statement as one server connection has prepared it. PostgreSQL fixes the types of the parameters and the
 * result at that moment. Clients that prepared the same text before and after a migration need different copies.
 */
public final class StatementCopy {

    public final ServerStatement statement;

    /** The number of the last client's Parse before this copy was prepared. */
    private final long parse;

    /** Fingerprint of the result's columns; zero until a Describe has shown them. */
    private long described;

    public StatementCopy(ServerStatement statement) {
        this.statement = statement;
        parse = statement.parses;
    }

    public void rememberDescription(long fingerprint) {
        described = fingerprint;
    }

    /** Whether this copy is not older than the client's Parse, and has the columns that the client expects. */
    public boolean suits(ClientStatement client) {
        return parse >= client.parse && (client.described == 0 || client.described == described);
    }
}
