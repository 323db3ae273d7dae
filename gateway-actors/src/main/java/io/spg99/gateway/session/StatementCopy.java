package io.spg99.gateway.session;

import java.util.zip.CRC32;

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

    /** Fingerprint of the parameters' types; zero until a Describe has shown some. */
    private long describedParameters;

    /** It was prepared with the types that one client knows, which PostgreSQL might no longer infer. */
    private final boolean typedByClient;

    /** @param client the client for which the statement is being prepared */
    public StatementCopy(ClientStatement client) {
        statement = client.server;
        parse = statement.parses;
        describedParameters = client.describedParameters;
        typedByClient = describedParameters != 0;
    }

    /** The result is never zero. */
    static long fingerprint(byte[] parameterTypes) {
        CRC32 checksum = new CRC32();
        checksum.update(parameterTypes);
        return checksum.getValue() + 1;
    }

    public void rememberParameterTypes(byte[] types) {
        if (!typedByClient) {
            describedParameters = fingerprint(types);
        }
    }

    public void rememberDescription(long fingerprint) {
        described = fingerprint;
    }

    /** Whether this copy is not older than the client's Parse, and has the types that the client expects. */
    public boolean suits(ClientStatement client) {
        boolean columns = client.described == 0 || client.described == described;
        boolean parameters =
                client.describedParameters == 0 ? !typedByClient : client.describedParameters == describedParameters;
        return parse >= client.parse && columns && parameters;
    }
}
