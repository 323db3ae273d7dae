package io.spg99.storage.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.snapshot.CheckedZstd;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the passes remember about one timeline, or about the base images: text lines in one zstd frame. If the notes are
 * lost, deletions only come later.
 *
 * <pre>
 * spg99 copy notes 1
 * version &lt;key&gt; &lt;bytes&gt;-&lt;time&gt;
 * gone &lt;key&gt; &lt;time&gt;
 * </pre>
 *
 * @param versions of the source's objects when a pass last compared them with their copies
 * @param gone when a pass first saw that the source had given up a manifest, the start from the base image, or the
 *     whole timeline, whose key is its prefix
 */
record CopyNotes(Map<String, String> versions, Map<String, Instant> gone) {

    static final String PREFIX = "backup/notes/";

    static final CopyNotes NONE = new CopyNotes(Map.of(), Map.of());

    private static final String HEADER = "spg99 copy notes 1";

    /** Blocks. */
    static CopyNotes read(ObjectStore target, String name) throws IOException {
        try (InputStream in = target.open(PREFIX + name)) {
            return decode(in.readAllBytes());
        } catch (FileNotFoundException e) {
            return NONE;
        }
    }

    static CopyNotes decode(byte[] bytes) {
        Map<String, String> versions = new TreeMap<>();
        Map<String, Instant> gone = new TreeMap<>();
        try (InputStream in = CheckedZstd.open(new ByteArrayInputStream(bytes))) {
            List<String> lines = new String(in.readAllBytes(), US_ASCII).lines().toList();
            if (lines.isEmpty() || !lines.getFirst().equals(HEADER)) {
                return NONE;
            }
            for (String line : lines) {
                String[] words = line.split(" ", -1);
                if (words.length == 3 && words[0].equals("version")) {
                    versions.put(words[1], words[2]);
                } else if (words.length == 3 && words[0].equals("gone")) {
                    gone.put(words[1], Instant.parse(words[2]));
                }
            }
            return new CopyNotes(versions, gone);
        } catch (IOException | DateTimeParseException e) {
            return NONE;
        }
    }

    byte[] encode() throws IOException {
        StringBuilder text = new StringBuilder(HEADER + "\n");
        versions.forEach((key, version) -> text.append("version " + key + " " + version + "\n"));
        gone.forEach((key, time) -> text.append("gone " + key + " " + time + "\n"));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = CheckedZstd.compress(bytes)) {
            out.write(text.toString().getBytes(US_ASCII));
        }
        return bytes.toByteArray();
    }

    /** Returns the keys that the source gave up at or before this time. */
    List<String> goneBy(Instant time) {
        return gone.entrySet().stream()
                .filter(entry -> !entry.getValue().isAfter(time))
                .map(Map.Entry::getKey)
                .toList();
    }
}
