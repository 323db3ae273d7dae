package io.spg99.base.file;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {

    @TempDir
    Path directory;

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void aSecretIsPrivate_alsoAfterAnOpenFileAndAnOpenDraft() throws IOException {
        Path keys = directory.resolve("node/keys");
        DurableFiles.createPrivateDirectory(keys);
        Path key = Files.writeString(keys.resolve("key"), "old");
        Files.writeString(keys.resolve("key.tmp"), "what a crash has left");

        DurableFiles.writePrivate(key, new byte[] {'k'});

        assertEquals(List.of("rwx------", "rw-------", "k"), List.of(mode(keys), mode(key), Files.readString(key)));
    }

    @Test
    void aSharedFileHasExactlyItsMode_andAFailureLeavesNoDraft() throws IOException {
        Path file = directory.resolve("file");
        Path taken = Files.createDirectory(directory.resolve("taken"));

        DurableFiles.writeShared(file, new byte[0], "rw-rw-rw-");
        assertThrows(IOException.class, () -> DurableFiles.writeShared(taken, new byte[0], "rw-------"));

        assertEquals("rw-rw-rw-", mode(file));
        try (Stream<Path> all = Files.list(directory)) {
            assertEquals(List.of(file, taken), all.sorted().toList());
        }
    }
}
