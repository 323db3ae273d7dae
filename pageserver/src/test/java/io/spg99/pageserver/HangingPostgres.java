package io.spg99.pageserver;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** A server that never gets to its work, so that a deadline passes on a machine of any speed; the real one once it is mended. */
public final class HangingPostgres {

    private final PostgresBinaries real;
    private final Path program;

    /** @param directory is made, and gets the program */
    public HangingPostgres(PostgresBinaries real, Path directory) throws IOException {
        this.real = real;
        this.program = FileTree.makeOpen(directory).resolve("postgres");
        Files.writeString(program, "#!/bin/sh\necho $$ > \"$2/postgres.started\"; exec sleep 600\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    public PostgresBinaries binaries() {
        PostgresBinaries.Layout layout = new PostgresBinaries.Layout(
                String.valueOf(program.getParent()),
                real.layout().libraries(),
                real.layout().shared());
        return new PostgresBinaries(real.home(), real.version(), layout, real.build());
    }

    /** The process that hangs in this data directory, once it has started. */
    public static Optional<ProcessHandle> runningIn(Path pgdata) throws IOException {
        Path file = pgdata.resolve("postgres.started");
        String pid = Files.exists(file) ? Files.readString(file) : "";
        return pid.endsWith("\n") ? ProcessHandle.of(Long.parseLong(pid.strip())) : Optional.empty();
    }

    /** A script would not do, because its shell would take the read-through library away from the real program. */
    public void mend() throws IOException {
        Files.delete(program);
        Files.createSymbolicLink(program, real.program("postgres"));
    }
}
