package io.spg99.base.socket;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * The password of a Unix socket, in a file beside it. Older kernels let a confined server connect to its neighbours'
 * sockets, but no kernel lets it read their files. So only the platform's own processes can log in.
 */
public final class SocketSecret {
    /** {@code spg99_socket.c} has the same name and length. */
    public static final String FILE = "socket.secret";

    private static final int LENGTH = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    private SocketSecret() {}

    /** Returns the content for a new file. */
    public static byte[] generate() {
        byte[] random = new byte[LENGTH / 2];
        RANDOM.nextBytes(random);
        return HexFormat.of().formatHex(random).getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Returns the password for {@code socket}. It is empty if the file cannot be read, and the server then
     * refuses the login. Blocks briefly.
     */
    public static String of(Path socket) {
        try (InputStream in = Files.newInputStream(socket.resolveSibling(FILE), LinkOption.NOFOLLOW_LINKS)) {
            return new String(in.readNBytes(LENGTH), StandardCharsets.US_ASCII);
        } catch (IOException e) {
            return "";
        }
    }
}
