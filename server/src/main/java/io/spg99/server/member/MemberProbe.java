package io.spg99.server.member;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** Checks whether a process listens at a member's address. */
public final class MemberProbe {

    private static final int CONNECT_MILLIS = 500;

    private MemberProbe() {}

    /**
     * Blocks.
     *
     * @param member {@code host:port}
     */
    public static boolean is(String member) {
        int colon = member.lastIndexOf(':');
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(member.substring(0, colon), Integer.parseInt(member.substring(colon + 1))),
                    CONNECT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
