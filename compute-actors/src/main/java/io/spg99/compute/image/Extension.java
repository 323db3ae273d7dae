package io.spg99.compute.image;

import io.spg99.storage.file.ClassPathText;
import io.spg99.storage.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * The SQL extension spg99. Its files are installed beside PostgreSQL's own while the base image is built. A server
 * does not need them once the extension exists.
 */
final class Extension {

    static final String NAME = "spg99";

    private static final List<String> FILES = List.of("spg99.control", "spg99--1.0.sql");

    private Extension() {}

    /** Returns the text of each of its files. */
    static List<String> contents() {
        return FILES.stream().map(Extension::content).toList();
    }

    private static String content(String name) {
        return ClassPathText.read(Extension.class, "extension/" + name);
    }

    /** Makes {@code CREATE EXTENSION spg99} possible. */
    static void install(PostgresBinaries binaries) throws IOException {
        Path directory = binaries.extensions();
        for (String name : FILES) {
            Path aside = Files.createTempFile(directory, "." + name, "");
            try {
                Files.writeString(aside, content(name));
                Files.setPosixFilePermissions(aside, PosixFilePermissions.fromString("rw-r--r--"));
                Files.move(aside, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(aside);
            }
        }
    }
}
