package io.spg99.client.transfer.export;

import io.spg99.base.file.DurableFiles;
import io.spg99.client.postgres.TransferFailure;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;

/** A file that is written under another name, and gets its own only when it is complete and on disk. */
public final class NewFile implements AutoCloseable {

    private final Path target;
    private final Path directory;
    private final Path partial;
    private final boolean replace;

    private NewFile(Path target, Path directory, Path partial, boolean replace) {
        this.target = target;
        this.directory = directory;
        this.partial = partial;
        this.replace = replace;
    }

    /** Creates the partial file, which only its owner can read. */
    public static NewFile begin(Path path, boolean replace) throws IOException {
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw new TransferFailure("%s is %s; name the file to write, such as shop.dump"
                    .formatted(path, Files.isDirectory(path) ? "a directory" : "not a regular file"));
        }
        if (!replace && Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            throw exists(path);
        }
        Path target = Files.exists(path) ? path.toRealPath() : path.toAbsolutePath();
        Path directory = Objects.requireNonNull(target.getParent());
        if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
            throw new TransferFailure("cannot write %s: the directory %s %s"
                    .formatted(path, directory, Files.isDirectory(directory) ? "is not writable" : "does not exist"));
        }
        Path partial = Files.createTempFile(directory, target.getFileName() + ".", ".partial");
        // For Ctrl-C, which does not reach close().
        partial.toFile().deleteOnExit();
        return new NewFile(target, directory, partial, replace);
    }

    private static TransferFailure exists(Path path) {
        return new TransferFailure(path + " already exists; choose another name, or replace it with --force");
    }

    Path partial() {
        return partial;
    }

    /** Gives the file its name, and returns its size. */
    public long commit() throws IOException {
        DurableFiles.sync(partial);
        try {
            if (replace) {
                Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
            } else {
                Files.move(partial, target);
            }
        } catch (FileAlreadyExistsException e) {
            throw exists(target);
        }
        DurableFiles.sync(directory);
        return Files.size(target);
    }

    @Override
    public void close() throws IOException {
        Files.deleteIfExists(partial);
    }
}
