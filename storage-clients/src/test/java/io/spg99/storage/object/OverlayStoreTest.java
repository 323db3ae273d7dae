package io.spg99.storage.object;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OverlayStoreTest {

    @Test
    void changesAreSeenInTheOverlay_andNeverReachTheOriginal(@TempDir Path directory) throws IOException {
        Path kept = Files.write(
                Files.createDirectories(directory.resolve("bucket/t/a")).resolve("kept"), new byte[] {1});
        Path gone = Files.write(kept.resolveSibling("gone"), new byte[] {2, 2});
        ObjectStore original = LocalObjectStore.forReading(directory.resolve("bucket"));
        ObjectStore overlay = new OverlayStore(original, new LocalObjectStore(directory.resolve("changes")));

        assertFalse(overlay.putIfAbsent("t/a/kept", new byte[] {9}));
        assertTrue(overlay.putIfAbsent("t/b/new", new byte[] {3}));
        overlay.delete("t/a/gone");

        assertEquals(List.of("t/a/kept", "t/b/new"), overlay.list("t/"));
        assertEquals(List.of("a", "b"), overlay.listDirectories("t/"));
        assertEquals(2, overlay.size("t/"));
        assertThrows(FileNotFoundException.class, () -> overlay.open("t/a/gone"));
        assertTrue(overlay.putIfAbsent("t/a/gone", new byte[] {4}));
        List<byte[]> parts =
                overlay.read(List.of(new ObjectRange("t/a/kept", 0, 1), new ObjectRange("t/a/gone", 0, 1)));
        assertArrayEquals(new byte[][] {{1}, {4}}, parts.toArray());
        assertEquals(List.of("t/a/gone", "t/a/kept"), original.list(""));
        assertArrayEquals(new byte[] {2, 2}, Files.readAllBytes(gone));
        assertArrayEquals(
                new String[] {"t"}, directory.resolve("bucket").toFile().list());
    }
}
