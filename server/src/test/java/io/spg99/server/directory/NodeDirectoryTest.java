package io.spg99.server.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeDirectoryTest {

    @TempDir
    Path directory;

    private Path data() throws IOException {
        return Files.createDirectory(directory.resolve("data"));
    }

    @Test
    void givenANewFileSystemWithALinkToSharedObjects_whenOpened_thenItIsUsedAndTheLinkStays() throws IOException {
        Path data = data();
        Path shared = Files.createDirectory(directory.resolve("shared"));
        Files.createDirectory(data.resolve("lost+found"));
        Files.createSymbolicLink(data.resolve("objects"), shared);
        try (NodeDirectory opened = NodeDirectory.open(NodeDirectory.lock(data), false)) {
            assertEquals(data, opened.root());
            assertEquals(shared, Files.readSymbolicLink(data.resolve("objects")));
        }
    }

    @Test
    void givenEmptyDisksForItsParts_whenOpened_thenItIsUsed() throws IOException {
        Path data = data();
        Files.createDirectories(data.resolve("postgres/lost+found"));
        Files.createDirectory(data.resolve("safekeepers"));
        Files.createDirectory(data.resolve("logs"));
        try (NodeDirectory opened = NodeDirectory.open(NodeDirectory.lock(data), false)) {
            assertEquals(data, opened.root());
        }
    }

    @Test
    void givenADiskForPostgresThatIsClosedToItsUser_thenItIsOpenedAndUsed() throws IOException {
        Path data = data();
        Path disk = Files.createDirectories(data.resolve("postgres/lost+found")).getParent();
        Files.setPosixFilePermissions(disk, PosixFilePermissions.fromString("rwx------"));
        try (NodeDirectory opened = NodeDirectory.open(NodeDirectory.lock(data), false)) {
            assertEquals(disk, opened.placeForPostgres(NodeDirectoryTest::isOpenToOthers));
        }
    }

    private static boolean isOpenToOthers(Path place) {
        try {
            return Files.getPosixFilePermissions(place).contains(PosixFilePermission.OTHERS_EXECUTE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void givenSomebodysFilesUnderTheNameOfAPart_whenLocked_thenItIsRefused() throws IOException {
        Path data = data();
        Files.writeString(Files.createDirectory(data.resolve("postgres")).resolve("PG_VERSION"), "16");
        UserError refused = assertThrows(UserError.class, () -> NodeDirectory.lock(data));
        assertTrue(String.valueOf(refused.getMessage()).contains("do not belong to SPG99"), refused::toString);
    }

    @Test
    void givenSomebodysFiles_whenLocked_thenItIsRefused() throws IOException {
        Path data = data();
        // As in a repository of Git.
        Files.createDirectory(data.resolve("objects"));
        UserError refused = assertThrows(UserError.class, () -> NodeDirectory.lock(data));
        assertTrue(String.valueOf(refused.getMessage()).contains("do not belong to SPG99"), refused::toString);
    }
}
