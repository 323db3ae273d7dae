package io.spg99.harness;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Copies of the signed jars of a {@link ClassArchive}, without their signatures. An archive cannot hold the classes of
 * a signed jar, such as Bouncy Castle's, so each JVM would check the signature and load them from the jar. The tests of
 * the packages run the original jars.
 */
final class UnsignedJars {

    private static final Pattern SIGNATURE = Pattern.compile("META-INF/[^/]+\\.(SF|RSA|DSA|EC)");

    private UnsignedJars() {}

    /** Puts the copies beside the archive. Their names begin with its name, so that they are deleted with it. */
    static void copy(String classPath, Path archive) throws IOException {
        for (String entry : ClassArchive.entries(classPath).toList()) {
            List<String> signatures = signaturesOf(Path.of(entry));
            if (!signatures.isEmpty()) {
                removeFrom(Files.copy(Path.of(entry), copyOf(entry, archive)), signatures);
            }
        }
    }

    /** Returns the class path with the copies in the place of their originals. */
    static String replaceIn(String classPath, Path archive) {
        return ClassArchive.entries(classPath)
                .map(entry -> Files.exists(copyOf(entry, archive))
                        ? copyOf(entry, archive).toString()
                        : entry)
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static Path copyOf(String entry, Path archive) {
        return archive.resolveSibling(
                archive.getFileName() + "-" + Path.of(entry).getFileName());
    }

    private static List<String> signaturesOf(Path jar) throws IOException {
        if (!Files.isRegularFile(jar)) {
            return List.of();
        }
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.stream()
                    .map(ZipEntry::getName)
                    .filter(SIGNATURE.asMatchPredicate())
                    .toList();
        }
    }

    private static void removeFrom(Path jar, List<String> signatures) throws IOException {
        try (FileSystem files = FileSystems.newFileSystem(jar)) {
            for (String signature : signatures) {
                Files.delete(files.getPath(signature));
            }
            Path file = files.getPath(JarFile.MANIFEST_NAME);
            Manifest manifest;
            try (InputStream in = Files.newInputStream(file)) {
                manifest = new Manifest(in);
            }
            // These are the digests of thousands of classes, which each JVM would parse.
            manifest.getEntries().clear();
            try (OutputStream out = Files.newOutputStream(file)) {
                manifest.write(out);
            }
        }
    }
}
