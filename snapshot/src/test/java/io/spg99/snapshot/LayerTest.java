package io.spg99.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.LocalObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LayerTest {

    /** Written by version 1: ten blocks, each filled with its number. */
    private static final String GOLDEN =
            "5350474c010000000123456789abcdef0123456789abcdef28b52ffd6000fffd00004800000102030405060708140030"
                    + "fc2ffc7ffccff85ff8fff89ff1bfd87f2c28b52ffd60003f750000180808090200fc0f7ab1ff3dc00229000000e1fb8f"
                    + "3c180000007730637b0a0000000200000006f8344e5350474c";

    private static final String KEY = "layers/x";

    @TempDir
    Path directory;

    private LayerIndex open(byte[] content, int blocks) throws IOException {
        return open(content, new LayerIndex.Source(KEY, ManifestCodecTest.TIMELINE, blocks, content.length));
    }

    private LayerIndex open(byte[] content, LayerIndex.Source layer) throws IOException {
        LocalObjectStore objects = new LocalObjectStore(directory);
        objects.delete(KEY);
        objects.putIfAbsent(KEY, content);
        return new IndexCache().get(objects, List.of(layer)).getFirst();
    }

    private static byte[] block(int number) {
        byte[] block = new byte[Blocks.SIZE];
        Arrays.fill(block, (byte) number);
        return block;
    }

    private void assertTenBlocks(byte[] layer) throws IOException {
        LayerIndex index = open(layer, 10);
        byte[] group = new byte[8 * Blocks.SIZE];
        for (int i = 0; i < 10; i++) {
            try (GroupDecompressor decompressor = GroupDecompressor.take()) {
                index.decompress(decompressor.context, i / 8, layer, 0, group, 0);
            }
            int from = i % 8 * Blocks.SIZE;
            assertArrayEquals(block(i), Arrays.copyOfRange(group, from, from + Blocks.SIZE));
        }
    }

    @Test
    void givenBytesOfTheFirstVersion_whenRead_thenTheyMeanWhatTheyMeant() throws IOException {
        assertTenBlocks(HexFormat.of().parseHex(GOLDEN));
    }

    @Test
    void givenBlocks_whenWrittenAndRead_thenTheyAreTheSame() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        LayerWriter writer = new LayerWriter(ManifestCodecTest.TIMELINE, out);
        for (int i = 0; i < 10; i++) {
            assertEquals(i, writer.add(block(i), 0));
        }
        writer.finish();

        assertEquals(writer.length(), out.size());
        assertTenBlocks(out.toByteArray());
    }

    @Test
    void givenManyBlocks_whenSeveralThreadsCompressThem_thenTheLayerHasTheSameBytes() throws IOException {
        int count = 300;
        byte[] blocks = new byte[count * Blocks.SIZE];
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        LayerWriter single = new LayerWriter(ManifestCodecTest.TIMELINE, expected);
        for (int i = 0; i < count; i++) {
            System.arraycopy(block(i), 0, blocks, i * Blocks.SIZE, Blocks.SIZE);
            single.add(blocks, i * Blocks.SIZE);
        }
        single.finish();

        for (int split : new int[] {0, 3, 8, 131, 298}) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            LayerWriter writer = new LayerWriter(ManifestCodecTest.TIMELINE, out);
            writer.addAll(blocks, 0, split, 3);
            writer.addAll(blocks, split * Blocks.SIZE, count - split, 3);
            writer.finish();
            assertArrayEquals(expected.toByteArray(), out.toByteArray(), "split=" + split);
        }
    }

    @Test
    void givenALayerOfAnotherTimelineOrLength_whenOpened_thenItIsReported() throws IOException {
        byte[] bytes = HexFormat.of().parseHex(GOLDEN);
        TimelineId other = new TimelineId("0123456789abcdef0123456789abcdee");

        assertThrows(CorruptSnapshotException.class, () -> open(bytes, 9));
        assertThrows(CorruptSnapshotException.class, () -> open(bytes, 17));
        assertThrows(
                CorruptSnapshotException.class, () -> open(bytes, new LayerIndex.Source(KEY, other, 10, bytes.length)));
    }

    @Test
    void givenALayerThatIsCut_whenOpenedOrRead_thenItFails() {
        byte[] bytes = HexFormat.of().parseHex(GOLDEN);
        for (int length = 40; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThrows(
                    IOException.class,
                    () -> open(cut, new LayerIndex.Source(KEY, ManifestCodecTest.TIMELINE, 10, bytes.length)));
        }
        assertThrows(EOFException.class, () -> new LocalObjectStore(directory).read(KEY, 0, bytes.length));
    }
}
