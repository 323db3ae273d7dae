package io.spg99.safekeeper.store;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.DurableFiles;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The membership file of a Safekeeper's data directory: the directory's name and the holders of the Safekeeper IDs, as
 * a line of JSON followed by a line with its CRC-32C. The file is replaced atomically, and is durable before its
 * content is reported to another Safekeeper.
 */
public final class StoreFile {

    /** The file's name in the directory of a Safekeeper. */
    public static final String NAME = "store.json";

    private static final int FORMAT = 1;

    /** The format for every group but the first. */
    private static final int FORMAT_WITH_GROUP = 2;

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * @param store this directory's own name, eight hexadecimal digits
     * @param seated the turn in which it held its Safekeeper ID; 0 if it never did
     */
    record Content(
            int format,
            String store,
            int seated,
            Seats seats,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            SafekeeperGroup group) {

        Content(String store, int seated, Seats seats, SafekeeperGroup group) {
            this(group.isFirst() ? FORMAT : FORMAT_WITH_GROUP, store, seated, seats, group.isFirst() ? null : group);
        }

        SafekeeperGroup groupOrFirst() {
            return Objects.requireNonNullElse(group, SafekeeperGroup.FIRST);
        }
    }

    private StoreFile() {}

    static boolean isIn(Path directory) {
        return Files.exists(directory.resolve(NAME));
    }

    /** @throws IOException naming the file, if it is damaged or of a newer program */
    static Content read(Path directory) throws IOException {
        Path file = directory.resolve(NAME);
        return decode(Files.readString(file), file);
    }

    /** @throws IOException if a start could not read the file */
    public static void check(Path directory) throws IOException {
        read(directory);
    }

    static Content decode(String text, Path file) throws IOException {
        String[] lines = text.split("\n", -1);
        if (lines.length < 2 || !checksum(lines[0]).equals(lines[1])) {
            throw new IOException("damaged, its checksum does not match: file=" + file);
        }
        try {
            int format = JSON.readTree(lines[0]).path("format").asInt();
            if (format != FORMAT && format != FORMAT_WITH_GROUP) {
                throw new IOException("written by a newer version of SPG99: file=" + file);
            }
            return JSON.readValue(lines[0], Content.class);
        } catch (JsonProcessingException e) {
            throw new IOException("malformed: file=" + file, e);
        }
    }

    static void write(Path directory, Content content) throws IOException {
        DurableFiles.write(directory.resolve(NAME), encode(content).getBytes(StandardCharsets.UTF_8));
    }

    static String encode(Content content) throws IOException {
        String json = JSON.writeValueAsString(content);
        return json + "\n" + checksum(json) + "\n";
    }

    private static String checksum(String line) {
        CRC32C crc = new CRC32C();
        crc.update(line.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }
}
