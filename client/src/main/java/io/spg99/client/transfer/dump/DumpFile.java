package io.spg99.client.transfer.dump;

import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/** A dump on disk. Its format and compression are recognized by its content, never by its name. */
public record DumpFile(Path path, Format format, Compression compression) {

    public enum Format {
        PLAIN,
        CUSTOM,
        TAR,
        DIRECTORY
    }

    public enum Compression {
        NONE,
        GZIP,
        ZSTD
    }

    private static final int HEAD_BYTES = 1024;
    private static final int BUFFER_BYTES = 1 << 16;
    private static final String ARCHIVE = "PGDMP";
    private static final String GZIP = "\u001F\u008B";
    private static final String ZSTD = "(\u00B5/\u00FD";

    /** The place of the byte that gives an archive's format, and its value in a custom archive. */
    private static final int FORMAT_BYTE = 10;

    private static final char CUSTOM_FORMAT = 1;
    private static final int VERSION_BYTE = 6;
    private static final int TAR_MAGIC_OFFSET = 257;

    /** A byte order mark, white space, and then a comment, a command of psql or a statement. */
    private static final Pattern SCRIPT = Pattern.compile("(?i)[\\x80-\\xFF]{0,3}\\s*($|--|/\\*|\\\\"
            + "|(SET|SELECT|CREATE|ALTER|DROP|BEGIN|START|COPY|INSERT|COMMENT|DO|GRANT|REVOKE|TRUNCATE)[\\s;])");

    private static final String MANGLED =
            "this archive was converted to text, as Windows PowerShell's > does, and that has destroyed it;"
                    + " make it again with pg_dump -f FILE";

    /** How files begin that are mistaken for a dump, and what to tell their users. */
    private static final Map<String, String> OTHERS = Map.of(
            "BZh",
            "import does not read bzip2; unpack the file with bunzip2 first",
            "\u00FD7zXZ",
            "import does not read xz; unpack the file with unxz first",
            "\u0004\"M\u0018",
            "import does not read lz4; unpack the file with unlz4 first",
            "PK\u0003\u0004",
            "this is a zip archive; unpack it, and import the dump in it",
            "SQLite format",
            "this is an SQLite database; import reads only dumps of PostgreSQL",
            "-- MySQL dump",
            "this is a dump of MySQL; import reads only dumps of PostgreSQL",
            "-- MariaDB dump",
            "this is a dump of MariaDB; import reads only dumps of PostgreSQL",
            "/*M!",
            "this is a dump of MariaDB; import reads only dumps of PostgreSQL",
            "\u00FF\u00FEP\0G\0D\0M\0P",
            MANGLED,
            "\u00EF\u00BB\u00BF" + ARCHIVE,
            MANGLED);

    public static DumpFile of(Path path) throws IOException {
        if (Files.isDirectory(path)) {
            if (!Files.isRegularFile(path.resolve("toc.dat"))) {
                throw new BadDump(
                        Files.exists(path.resolve("PG_VERSION"))
                                ? "this is a data directory, not a dump; start its server, and import from its DSN"
                                : "this directory has no toc.dat, so it is not a dump of pg_dump -Fd");
            }
            return new DumpFile(path, Format.DIRECTORY, Compression.NONE);
        }
        if (!Files.isRegularFile(path)) {
            throw new BadDump(
                    "import reads a dump twice, so it cannot read a pipe or a device; save it to a file first");
        }
        Compression compression = compression(path);
        return new DumpFile(path, format(new DumpFile(path, Format.PLAIN, compression).head()), compression);
    }

    private static Compression compression(Path file) throws IOException {
        String head = new DumpFile(file, Format.PLAIN, Compression.NONE).head();
        if (head.startsWith(GZIP)) {
            return Compression.GZIP;
        }
        // pzstd begins with a skippable frame.
        return head.startsWith(ZSTD) || head.startsWith("P*M\u0018") ? Compression.ZSTD : Compression.NONE;
    }

    /** Reads the compressed files of a directory to their ends, because pg_restore accepts a truncated one. */
    public void checkParts() throws IOException {
        try (DirectoryStream<Path> parts = Files.newDirectoryStream(path, "*.{dat,toc}.{gz,zst}")) {
            for (Path part : parts) {
                Compression kind = part.toString().endsWith(".gz") ? Compression.GZIP : Compression.ZSTD;
                try (InputStream in = new DumpFile(part, Format.PLAIN, kind).open(bytes -> {})) {
                    in.transferTo(OutputStream.nullOutputStream());
                } catch (BadDump e) {
                    throw new BadDump(part.getFileName() + ": " + e.getMessage());
                }
            }
        }
    }

    private String head() throws IOException {
        try (InputStream in = open(bytes -> {})) {
            return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
        }
    }

    private static Format format(String head) throws BadDump {
        if (head.isEmpty()) {
            throw new BadDump("the file is empty; did pg_dump fail?");
        }
        for (Map.Entry<String, String> other : OTHERS.entrySet()) {
            if (head.startsWith(other.getKey())) {
                throw new BadDump(other.getValue());
            }
        }
        if (head.startsWith(ARCHIVE)) {
            if (head.length() > FORMAT_BYTE && head.charAt(FORMAT_BYTE) != CUSTOM_FORMAT) {
                throw new BadDump("this is the table of contents of a dump; name its directory instead");
            }
            return Format.CUSTOM;
        }
        if (head.startsWith("ustar", TAR_MAGIC_OFFSET)) {
            if (!head.startsWith("toc.dat\0")) {
                throw new BadDump("this tar file is not from pg_dump -Ft; unpack it, and import the dump in it");
            }
            return Format.TAR;
        }
        if (head.startsWith(GZIP) || head.startsWith(ZSTD)) {
            throw new BadDump("the file is compressed twice; unpack it once first");
        }
        if (!SCRIPT.matcher(head.replace("\0", "")).lookingAt()) {
            throw new BadDump("this is not a dump: it is no archive of pg_dump, and its first line is not SQL"
                    + " (the Console imports CSV files)");
        }
        return Format.PLAIN;
    }

    /** Returns the oldest major version of pg_restore that reads this archive. */
    public int oldestRestoreMajor() throws IOException {
        String head = format == Format.DIRECTORY
                ? new DumpFile(path.resolve("toc.dat"), Format.CUSTOM, Compression.NONE).head()
                : head();
        int version = head.indexOf(ARCHIVE) + VERSION_BYTE;
        // The archive's versions 1.15 and 1.16 came with PostgreSQL 16 and 17.
        int minor = version < head.length() ? head.charAt(version) : 0;
        return minor >= 16 ? 17 : minor == 15 ? 16 : 12;
    }

    /**
     * Opens the file, without its compression.
     *
     * @param read is told each number of bytes that is read from the disk
     */
    public InputStream open(LongConsumer read) throws IOException {
        InputStream file = new CountedStream(Files.newInputStream(path), read);
        try {
            return switch (compression) {
                case NONE -> file;
                case GZIP -> explained(new GZIPInputStream(file, BUFFER_BYTES));
                case ZSTD -> explained(new ZstdInputStream(file));
            };
        } catch (IOException e) {
            file.close();
            throw explained(e);
        }
    }

    private InputStream explained(InputStream decompressed) {
        return new FilterInputStream(decompressed) {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                try {
                    return in.read(target, offset, length);
                } catch (IOException e) {
                    throw explained(e);
                }
            }
        };
    }

    private IOException explained(IOException e) {
        String name = compression.name().toLowerCase(Locale.ROOT);
        if (e instanceof EOFException) {
            return BadDump.truncated("its " + name + " data has no end");
        }
        return e instanceof ZipException || e instanceof ZstdIOException
                ? new BadDump("the file is truncated or damaged: %s says '%s'".formatted(name, e.getMessage()))
                : e;
    }

    /** Returns the format in words, such as "plain dump, compressed with gzip". */
    public String description() {
        return (format + " dump" + (compression == Compression.NONE ? "" : ", compressed with " + compression))
                .toLowerCase(Locale.ROOT);
    }
}
