package io.spg99.server.system;

import io.spg99.base.socket.JdbcSocketFactory;
import java.io.IOException;
import java.net.Socket;

/** Opens sockets to the system database, whatever address is asked for. PgJDBC creates this class by its name. */
public final class SystemSockets extends JdbcSocketFactory {

    private final String writer;

    /** @param writer the id of a {@link SystemWriter} */
    public SystemSockets(String writer) {
        this.writer = writer;
    }

    @Override
    public Socket createSocket() throws IOException {
        return SystemWriter.of(writer).connect();
    }
}
