package io.spg99.base.machine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the TCP ports on which a process of this machine listens, without connecting to them. */
public final class ListeningPorts {

    private static final String LISTEN = "0A";

    // Columns of /proc/net/tcp.
    private static final int LOCAL_ADDRESS = 1;
    private static final int STATE = 3;
    private static final int INODE = 9;

    private ListeningPorts() {}

    /** Returns false also if the process has ended or belongs to another user. Blocks. */
    public static boolean has(long pid, int port) {
        Set<String> sockets = listeners(port);
        if (sockets.isEmpty()) {
            return false;
        }
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            for (Path descriptor : descriptors) {
                if (sockets.contains(target(descriptor))) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            return false;
        }
    }

    private static Set<String> listeners(int port) {
        String suffix = String.format(Locale.ROOT, ":%04X", port);
        Set<String> sockets = new HashSet<>();
        for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            if (Files.exists(table)) {
                try (Stream<String> lines = Files.lines(table)) {
                    lines.map(line -> line.strip().split(" +", -1))
                            .filter(row -> row[LOCAL_ADDRESS].endsWith(suffix) && row[STATE].equals(LISTEN))
                            .forEach(row -> sockets.add("socket:[" + row[INODE] + "]"));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        return sockets;
    }

    /** Returns an empty text if the descriptor was closed meanwhile. */
    private static String target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException e) {
            return "";
        }
    }
}
