package io.spg99.postgres;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.base.text.Digests;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** Copies the platform's native libraries and programs from the class path to disk. */
public final class NativeLibrary {

    /**
     * Matches a path that the dynamic linker takes literally. The linker splits at spaces and colons, and replaces
     * words that begin with a dollar sign.
     */
    private static final Pattern PLAIN = Pattern.compile("[^\\s:$]+");

    /** The digest of each resource, because every start of a server asks for some of them. */
    private static final Map<String, String> DIGESTS = new ConcurrentHashMap<>();

    private NativeLibrary() {}

    /** The program was built on a machine that has no C compiler for this one. The message is for the operator. */
    public static final class MissingException extends IOException {
        private static final long serialVersionUID = 1L;

        private MissingException(String name, String architecture) {
            super(("this build of SPG99 lacks its C library %s for %s, and cannot keep data safe without it:"
                            + " build it again on a machine that has a C compiler for this architecture")
                    .formatted(name, architecture));
        }

        public String reason() {
            return String.valueOf(getMessage());
        }
    }

    /**
     * Writes a program, or a library for the bundled major version, to {@code directory}, under a name that changes
     * with its content.
     *
     * @param name {@code spg99_guard} for instance
     * @return its path
     * @throws MissingException if this build lacks it
     */
    public static Path install(String name, Path directory) throws IOException {
        return install(name, PostgresMajor.BUNDLED, directory);
    }

    /** Does the same with the library for the servers of this major version. */
    public static Path install(String name, PostgresMajor major, Path directory) throws IOException {
        String resource = resource(name, major);
        String digest = DIGESTS.get(resource);
        if (digest == null) {
            digest = digest(read(name, major));
            DIGESTS.put(resource, digest);
        }
        Path library = directory.toAbsolutePath().resolve(name + "-" + digest + ".so");
        if (!Files.exists(library)) {
            FileTree.makeParentOpen(library);
            DurableFiles.writeShared(library, read(name, major), "rwxr-xr-x");
        }
        return library;
    }

    /** Whether the module that builds this library is on the class path. */
    public static boolean exists(String name) throws IOException {
        return NativeLibrary.class.getResource(resource(name, PostgresMajor.BUNDLED)) != null;
    }

    /** A build has all libraries for an architecture or none, so one of them tells whether it can run here. */
    static void requireBuilt() throws IOException {
        read("spg99_socket", PostgresMajor.BUNDLED);
    }

    private static String resource(String name, PostgresMajor major) throws IOException {
        String version = major == PostgresMajor.BUNDLED ? "" : major + "/";
        return "/native/" + PostgresBinaries.architecture() + "/" + version + name + ".so";
    }

    private static byte[] read(String name, PostgresMajor major) throws IOException {
        try (InputStream in = NativeLibrary.class.getResourceAsStream(resource(name, major))) {
            if (in == null) {
                throw new MissingException(name, PostgresBinaries.architecture());
            }
            return in.readAllBytes();
        }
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
