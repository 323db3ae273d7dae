package io.spg99.client.transfer.dump;

import static io.spg99.client.transfer.dump.Dumps.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.github.luben.zstd.Zstd;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DumpFileTest {

    private static final byte[] PLAIN = bytes(Dumps.whole("SELECT 1;"));
    private static final byte[] CUSTOM = bytes("PGDMP\1\20\0\4\10\1");
    private static final byte[] TAR = bytes("toc.dat" + "\0".repeat(250) + "ustar");

    @TempDir
    Path directory;

    @Test
    void formatAndCompressionAreToldByContent() throws IOException {
        assertEquals("plain dump", of(PLAIN).description());
        assertEquals(
                "plain dump, compressed with zstd", of(Zstd.compress(PLAIN)).description());
        assertEquals("custom dump", of(CUSTOM).description());
        assertEquals("custom dump, compressed with gzip", of(gzip(CUSTOM)).description());
        assertEquals("tar dump, compressed with zstd", of(Zstd.compress(TAR)).description());
        Files.createFile(directory.resolve("toc.dat"));
        assertEquals("directory dump", DumpFile.of(directory).description());
    }

    @Test
    void compressedDataCutOffAnywhereIsTruncated() throws IOException {
        for (byte[] whole : List.of(gzip(PLAIN), Zstd.compress(PLAIN))) {
            assertEquals(List.of("SELECT 1"), read(whole));
            for (int length = 4; length < whole.length; length++) {
                byte[] cut = Arrays.copyOf(whole, length);
                assertRefused("truncated", () -> read(cut));
            }
        }
    }

    @Test
    void aTruncatedFileOfADirectoryIsNamed() throws IOException {
        Files.createFile(directory.resolve("toc.dat"));
        Files.write(directory.resolve("3465.dat.zst"), Zstd.compress(PLAIN));
        DumpFile.of(directory).checkParts();

        Files.write(directory.resolve("blob_77.dat.gz"), Arrays.copyOf(gzip(PLAIN), 20));

        assertRefused("blob_77.dat.gz: the file is truncated", DumpFile.of(directory)::checkParts);
    }

    @Test
    void otherFilesAreNamedForWhatTheyAre() {
        assertRefused("empty", () -> of(new byte[0]));
        assertRefused("no toc.dat", () -> DumpFile.of(directory));
        assertRefused("name its directory", () -> of(bytes("PGDMP\1\20\0\4\10\3")));
        assertRefused("bunzip2", () -> of(bytes("BZh91AY")));
        assertRefused("MySQL", () -> of(gzip(bytes("-- MySQL dump 10.13"))));
        assertRefused("compressed twice", () -> of(gzip(gzip(PLAIN))));
        assertRefused("not from pg_dump -Ft", () -> of(bytes("backup/" + "\0".repeat(250) + "ustar")));
        assertRefused("PowerShell", () -> of("\uFEFFPGDMP".getBytes(StandardCharsets.UTF_16LE)));
    }

    private DumpFile of(byte[] content) throws IOException {
        return DumpFile.of(Files.write(directory.resolve("misleading.sql.gz"), content));
    }

    private List<String> read(byte[] content) throws IOException {
        try (InputStream in = of(content).open(bytes -> {})) {
            return Dumps.read(in);
        }
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(compressed)) {
            out.write(content);
        }
        return compressed.toByteArray();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
