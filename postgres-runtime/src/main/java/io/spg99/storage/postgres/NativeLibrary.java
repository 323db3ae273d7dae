package io.spg99.storage.postgres;

import io.spg99.storage.file.Digests;
import io.spg99.storage.file.FileTree;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/** Our native libraries for PostgreSQL processes, from the class path onto disk. */
public final class NativeLibrary {

    /** What the dynamic linker takes as it is. It also replaces words that begin with a dollar sign. */
    private static final Pattern PLAIN = Pattern.compile("[^\\s:$]+");

    private NativeLibrary() {}

    /**
     * Writes a program, or a library for the bundled major version, to {@code directory}, under a name that changes
     * with its content.
     *
     * @param name {@code spg99_guard} for instance
     * @return its path; empty if it was not built, for want of a C compiler
     */
    public static Optional<Path> install(String name, Path directory) throws IOException {
        return install(name, PostgresMajor.BUNDLED, directory);
    }

    /** Does the same with the library for the servers of this major version. */
    public static Optional<Path> install(String name, PostgresMajor major, Path directory) throws IOException {
        String version = major == PostgresMajor.BUNDLED ? "" : major + "/";
        byte[] content;
        try (InputStream in = NativeLibrary.class.getResourceAsStream(
                "/native/" + PostgresBinaries.architecture() + "/" + version + name + ".so")) {
            if (in == null) {
                return Optional.empty();
            }
            content = in.readAllBytes();
        }
        Path library = directory.toAbsolutePath().resolve(name + "-" + digest(content) + ".so");
        if (!Files.exists(library)) {
            FileTree.makeParentOpen(library);
            Path aside = Files.createTempFile(library.getParent(), "." + name, ".so");
            Files.write(aside, content);
            Files.setPosixFilePermissions(aside, PosixFilePermissions.fromString("rwxr-xr-x"));
            Files.move(aside, library, StandardCopyOption.ATOMIC_MOVE);
        }
        return Optional.of(library);
    }

    /**
     * Returns what stands for an installed library in {@code LD_PRELOAD}. The dynamic linker splits that variable at
     * spaces and colons and has no quotes, so a path with such characters is reached by a link in {@code pgdata}.
     *
     * @param pgdata where the server starts, as {@link PostgresProcess} does
     */
    public static String preloadEntry(String name, Path library, Path pgdata) throws IOException {
        if (PLAIN.matcher(library.toString()).matches()) {
            return library.toString();
        }
        Path link = pgdata.resolve(name + ".so");
        if (!Files.isSymbolicLink(link)) {
            Files.createSymbolicLink(link, library);
        }
        return "./" + link.getFileName();
    }

    private static String digest(byte[] content) {
        byte[] hash = Digests.sha256().digest(content);
        return HexFormat.of().formatHex(hash, 0, 8);
    }
}
