package io.spg99.postgres.confinement;

import io.spg99.base.socket.SocketSecret;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.file.Path;

/** Makes a PostgreSQL server ask the clients of its Unix socket for a {@link SocketSecret}. All methods block. */
public final class SocketLogin {
    public static final String LIBRARY = "spg99_socket";

    private SocketLogin() {}

    /** Returns the library for {@code shared_preload_libraries}. */
    public static Path library(PostgresBinaries binaries) throws IOException {
        return binaries.platformLibrary(LIBRARY);
    }

    /** Gives the server's socket directory a new secret. Call it before the server listens. */
    public static void writeSecret(Path sockets, OsUser user) throws IOException {
        user.writePrivate(sockets.resolve(SocketSecret.FILE), SocketSecret.generate());
    }

    /**
     * Returns the method for {@code pg_hba.conf}, which is checked before the secret. Peer authentication, with the map
     * {@code local}, keeps even unconfined servers out if the platform runs as root. Otherwise it would check no more
     * than the socket's permissions do, and would need a directory of users that a confined server may not reach.
     */
    public static String method(OsUser user) {
        return user.switched() ? "peer map=local" : "trust";
    }
}
