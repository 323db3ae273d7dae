package io.spg99.server.system;

import io.spg99.base.socket.SocketSecret;
import java.nio.file.Path;
import org.postgresql.plugin.AuthenticationPlugin;
import org.postgresql.plugin.AuthenticationRequestType;

/**
 * Gives PgJDBC the secret of the system database's Unix socket, which changes with each writer. PgJDBC creates this
 * class by its name, and calls it on the thread that has just connected the socket.
 */
public final class SystemPassword implements AuthenticationPlugin {
    private static final ThreadLocal<String> SECRET = ThreadLocal.withInitial(() -> "");

    static void onConnecting(Path socket) {
        SECRET.set(SocketSecret.of(socket));
    }

    @Override
    public char[] getPassword(AuthenticationRequestType type) {
        String secret = SECRET.get();
        SECRET.remove();
        return secret.toCharArray();
    }
}
