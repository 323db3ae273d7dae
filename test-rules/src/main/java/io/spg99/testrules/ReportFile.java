package io.spg99.testrules;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * A file to which all test JVMs of a build add lines.
 *
 * @param path empty if the tests run without Maven
 */
record ReportFile(Optional<Path> path) {

    static ReportFile namedBy(String property) {
        return new ReportFile(Optional.ofNullable(System.getProperty(property)).map(Path::of));
    }

    void append(String line) {
        if (path.isEmpty()) {
            return;
        }
        try {
            Files.createDirectories(path.get().toAbsolutePath().getParent());
            // Several JVMs append to the file, so a line is one write.
            Files.writeString(path.get(), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
