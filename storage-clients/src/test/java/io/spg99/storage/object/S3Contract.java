package io.spg99.storage.object;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the object store needs from every S3 server. Each subclass runs these tests on one server. */
abstract class S3Contract {

    @TempDir
    Path files;

    abstract S3ObjectStore store();

    byte[] read(String key) throws IOException {
        try (InputStream in = store().open(key)) {
            return in.readAllBytes();
        }
    }

    @Test
    void givenAName_whenPutTwice_thenTheFirstStays() throws IOException {
        assertTrue(store().putIfAbsent("images/a", new byte[] {1}));
        Path file = Files.write(files.resolve("file"), new byte[] {2, 3});

        assertFalse(store().putIfAbsent("images/a", file));
        assertTrue(store().putIfAbsent("images/b", file));

        assertArrayEquals(new byte[] {1}, read("images/a"));
        assertArrayEquals(new byte[] {2, 3}, read("images/b"));
        assertTrue(store().exists("images/a"));
        assertFalse(store().exists("images/c"));
    }

    @Test
    void givenAnEmptyObject_whenLookedFor_thenItExists() throws IOException {
        store().putIfAbsent("markers/empty", new byte[0]);

        assertTrue(store().exists("markers/empty"));
    }

    @Test
    void givenAnObjectOrNone_whenReplaced_thenItHasTheNewContent() throws IOException {
        for (byte[] content : List.of(new byte[] {1, 2}, new byte[] {3})) {
            store().replace("repaired/a", Files.write(files.resolve("file"), content));
            assertArrayEquals(content, read("repaired/a"));
        }
    }

    @Test
    void givenALargeFile_whenPut_thenItGoesInPartsAndComesBackTheSame() throws IOException {
        byte[] content = new byte[S3ObjectStore.PART * 2 + 12_345];
        new Random(3).nextBytes(content);
        Path file = Files.write(files.resolve("large"), content);

        assertTrue(store().putIfAbsent("layers/large", file));
        assertFalse(store().putIfAbsent("layers/large", file));

        assertArrayEquals(content, read("layers/large"));
        byte[] part = store().read("layers/large", S3ObjectStore.PART - 5L, 10);
        assertArrayEquals(Arrays.copyOfRange(content, S3ObjectStore.PART - 5, S3ObjectStore.PART + 5), part);
    }

    @Test
    void givenAnObject_whenReadBeyondItsEnd_thenItFails() throws IOException {
        store().putIfAbsent("short/a", new byte[] {1, 2, 3, 4});

        assertArrayEquals(new byte[] {2, 3}, store().read("short/a", 1, 2));
        assertThrows(EOFException.class, () -> store().read("short/a", 2, 3));
        assertThrows(EOFException.class, () -> store().read("short/a", 9, 1));
        assertThrows(FileNotFoundException.class, () -> store().read("short/b", 0, 1));
        assertThrows(FileNotFoundException.class, () -> store().open("short/b"));
    }

    @Test
    void givenObjects_whenListedAndDeleted_thenThePrefixIsOurs() throws IOException {
        store().putIfAbsent("list/b", new byte[] {1});
        store().putIfAbsent("list/a/x", new byte[] {1});
        store().putIfAbsent("listless", new byte[] {1});
        assertEquals(2, store().size("list/"));

        assertEquals(List.of("list/a/x", "list/b"), store().list("list/"));
        store().delete("list/b");
        store().delete("list/b");
        assertEquals(List.of("list/a/x"), store().list("list/"));
    }

    @Test
    void givenAServerThatHonoursConditions_whenProbed_thenItIsTakenAndNothingIsLeft() throws IOException {
        store().requireConditionalWrites();

        assertEquals(List.of(), store().list("probe/"));
    }

    @Test
    void givenNamesInSeveralDirectories_whenListedInPart_thenTheOrderIsThatOfTheWholeNames() throws IOException {
        List<String> keys = List.of("order/a.copy", "order/a/x", "order/ab", "order/b/1", "order/b/2", "order/c");
        for (String key : keys) {
            store().putIfAbsent(key, new byte[3]);
        }

        assertEquals(keys.subList(0, 3), store().list("order/a"));
        assertEquals(List.of("a", "b"), store().listDirectories("order/"));
        assertEquals(keys.subList(4, 6), store().listAfter("order/", "order/b/1"));
        assertEquals(keys.subList(3, 6), store().listAfter("order/", "order/absent"));
        assertEquals(
                keys, store().describe("order/").stream().map(ListedObject::key).toList());
        store().deleteAll("order/");
        assertEquals(List.of(), store().list("order/"));
    }
}
