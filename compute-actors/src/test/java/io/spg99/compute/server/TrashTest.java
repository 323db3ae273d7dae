package io.spg99.compute.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrashTest {

    @Test
    void givenASlowDeletion_whenDirectoriesAreAdded_thenTheirPathsAreFreeBeforeItEnds(@TempDir Path run)
            throws IOException {
        Path root = run.resolve(".trash");
        CompletableFuture<Boolean> mayDelete = new CompletableFuture<>();
        try (Trash trash = new Trash(root)) {
            for (String generation : new String[] {"2", "3"}) {
                Path pgdata = directoryWithAFile(run.resolve(generation));
                trash.add(pgdata, moved -> {
                    mayDelete.join();
                    FileTree.delete(moved);
                });
                assertFalse(Files.exists(pgdata));
            }
            assertFalse(isEmpty(root));

            mayDelete.complete(true);
            await().until(() -> isEmpty(root));
        }
    }

    @Test
    void givenWhatAnEarlierRunLeft_whenTheTrashResumes_thenItIsDeleted(@TempDir Path root) throws IOException {
        directoryWithAFile(root.resolve("left"));
        try (Trash trash = new Trash(root)) {
            trash.resume();
            await().until(() -> isEmpty(root));
        }
    }

    @Test
    void givenADirectoryThatWasNeverCreated_whenItIsAdded_thenNothingFails(@TempDir Path run) throws IOException {
        try (Trash trash = new Trash(run.resolve(".trash"))) {
            trash.add(run.resolve("2"), FileTree::delete);
        }
        assertTrue(isEmpty(run.resolve(".trash")));
    }

    private static Path directoryWithAFile(Path directory) throws IOException {
        Files.writeString(Files.createDirectory(directory).resolve("PG_VERSION"), "17");
        return directory;
    }

    private static boolean isEmpty(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.findAny().isEmpty();
        }
    }
}
