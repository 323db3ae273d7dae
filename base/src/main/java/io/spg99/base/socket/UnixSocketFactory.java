package io.spg99.base.socket;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;

/** Lets PgJDBC connect to a Unix socket: {@code socketFactory} is this class, {@code socketFactoryArg} the socket's path. */
public final class UnixSocketFactory extends JdbcSocketFactory {

    private final Path path;

    public UnixSocketFactory(String path) {
        this.path = Path.of(path);
    }

    @Override
    public Socket createSocket() throws IOException {
        return new UnixSocket(path);
    }
}
