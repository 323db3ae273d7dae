package io.spg99.compute.image;

import io.spg99.base.file.ClassPathText;
import io.spg99.base.file.DurableFiles;
import io.spg99.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/**
 * The SQL extension spg99. Its files are installed beside PostgreSQL's own while the base image is built. A server
 * does not need them once the extension exists.
 */
final class Spg99Extension {

    static final String NAME = "spg99";

    private static final List<String> FILES = List.of("spg99.control", "spg99--1.0.sql");

    private Spg99Extension() {}

    /** Returns the text of each of its files. */
    static List<String> contents() {
        return FILES.stream().map(Spg99Extension::content).toList();
    }

    private static String content(String name) {
        return ClassPathText.read(Spg99Extension.class, "extension/" + name);
    }

    /** Makes {@code CREATE EXTENSION spg99} possible. */
    static void install(PostgresBinaries binaries) throws IOException {
        Path directory = binaries.extensions();
        for (String name : FILES) {
            DurableFiles.writeShared(
                    directory.resolve(name), content(name).getBytes(StandardCharsets.UTF_8), "rw-r--r--");
        }
    }
}
