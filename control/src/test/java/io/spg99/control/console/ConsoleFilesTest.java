package io.spg99.control.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A path reaches the files in the Console's folders, and nothing else. */
class ConsoleFilesTest {

    private static final List<String> NO_FILES = List.of(
            "", ".", "..", "ui", "ui/", "ui//style.css", "./ui/style.css", "ui/../ui/style.css", "ui\\style.css");

    @Test
    void givenTheModule_whenAPathIsAFolderOrLeadsOut_thenNothingIsFound() {
        ConsoleFiles files = new ConsoleFiles(Optional.empty());

        assertTrue(files.own("ui/style.css").isPresent());
        NO_FILES.forEach(path -> assertEquals(Optional.empty(), files.own(path), path));
        assertEquals(Optional.empty(), files.own("../console/index.html"));
        assertTrue(files.library("lit-html", "directives/repeat.js").isPresent());
        assertEquals(Optional.empty(), files.library("lit-html", "directives"));
        assertEquals(Optional.empty(), files.library("lit-html", "directives/../lit-html.js"));
    }

    @Test
    void givenADirectory_whenAPathIsAFolderOrLeadsOut_thenNothingIsFound(@TempDir Path parent) throws IOException {
        Path folder = Files.createDirectories(parent.resolve("console/ui"));
        Files.writeString(folder.resolve("style.css"), "edited");
        Files.writeString(folder.resolve(".hidden.css"), "hidden");
        Path outside = Files.writeString(parent.resolve("outside.css"), "outside");
        ConsoleFiles files = new ConsoleFiles(Optional.of(parent.resolve("console")));

        assertEquals("edited", files.own("ui/style.css").orElseThrow().bytes().utf8String());
        NO_FILES.forEach(path -> assertEquals(Optional.empty(), files.own(path), path));
        for (String path : List.of("../outside.css", "ui/../../outside.css", outside.toString(), "ui/.hidden.css")) {
            assertEquals(Optional.empty(), files.own(path), path);
        }
    }
}
