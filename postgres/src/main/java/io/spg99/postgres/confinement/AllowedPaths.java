package io.spg99.postgres.confinement;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The paths that a confined server may use. A directory includes everything below it. The kernel binds each rule to
 * the inode when the server starts, so a path must exist by then, and may be renamed afterwards.
 *
 * @param writable the server may also connect to Unix sockets there
 * @param sockets  Unix sockets, or directories of them, to which the server may connect
 */
public record AllowedPaths(List<Path> readable, List<Path> writable, List<Path> sockets) {
    public static final AllowedPaths NONE = new AllowedPaths(List.of(), List.of(), List.of());

    public AllowedPaths {
        readable = List.copyOf(readable);
        writable = List.copyOf(writable);
        sockets = List.copyOf(sockets);
    }

    public AllowedPaths reading(Path... paths) {
        return and(new AllowedPaths(List.of(paths), List.of(), List.of()));
    }

    public AllowedPaths writing(Path... paths) {
        return and(new AllowedPaths(List.of(), List.of(paths), List.of()));
    }

    public AllowedPaths connectingTo(Path... paths) {
        return and(new AllowedPaths(List.of(), List.of(), List.of(paths)));
    }

    public AllowedPaths and(AllowedPaths other) {
        return new AllowedPaths(
                join(readable, other.readable), join(writable, other.writable), join(sockets, other.sockets));
    }

    private static List<Path> join(List<Path> first, List<Path> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }

    /** Returns the arguments for {@code spg99_confine}. */
    List<String> rules() {
        List<String> rules = new ArrayList<>();
        readable.forEach(path -> rules.add("r:" + path.toAbsolutePath()));
        writable.forEach(path -> rules.add("w:" + path.toAbsolutePath()));
        sockets.forEach(path -> rules.add("s:" + path.toAbsolutePath()));
        return rules;
    }
}
