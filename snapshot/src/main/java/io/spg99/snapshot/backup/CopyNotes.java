package io.spg99.snapshot.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.spg99.snapshot.codec.CheckedZstd;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What the passes remember about one timeline, or about the base images: text lines in one zstd frame. A reader ignores
 * lines of other kinds. If the notes are lost, the objects are read again, and deletions come later.
 *
 * <pre>
 * spg99 copy notes 1
 * verified &lt;time&gt;
 * damaged &lt;key&gt;
 * gone &lt;key&gt; &lt;time&gt;
 * </pre>
 *
 * @param verifiedUpTo a pass has verified the objects that the target stored up to this time, by the target's clock
 * @param damaged those of them that it could not mend
 * @param gone when a pass first saw that the source had given up a manifest, the start from the base image, or the
 *     whole timeline, whose key is its prefix
 */
record CopyNotes(Instant verifiedUpTo, Set<String> damaged, Map<String, Instant> gone) {

    static final String PREFIX = "backup/notes/";

    static final CopyNotes NONE = new CopyNotes(Instant.EPOCH, Set.of(), Map.of());

    private static final String HEADER = "spg99 copy notes 1";

    /** Reads the notes with this name. Blocks. */
    static CopyNotes read(ObjectStore target, String name) throws IOException {
        return decode(ObjectTransfers.bytes(target, PREFIX + name));
    }

    static CopyNotes decode(byte[] bytes) {
        Instant verifiedUpTo = Instant.EPOCH;
        Set<String> damaged = new TreeSet<>();
        Map<String, Instant> gone = new TreeMap<>();
        try {
            for (String line : decodeLines(HEADER, bytes)) {
                String[] words = line.split(" ", -1);
                if (words.length == 2 && words[0].equals("verified")) {
                    verifiedUpTo = Instant.parse(words[1]);
                } else if (words.length == 2 && words[0].equals("damaged")) {
                    damaged.add(words[1]);
                } else if (words.length == 3 && words[0].equals("gone")) {
                    gone.put(words[1], Instant.parse(words[2]));
                }
            }
            return new CopyNotes(verifiedUpTo, damaged, gone);
        } catch (DateTimeParseException e) {
            return NONE;
        }
    }

    byte[] encode() throws IOException {
        List<String> lines = new ArrayList<>(List.of("verified " + verifiedUpTo));
        damaged.forEach(key -> lines.add("damaged " + key));
        gone.forEach((key, time) -> lines.add("gone " + key + " " + time));
        return encodeLines(HEADER, lines.stream());
    }

    /** Returns the lines after the header; none if the object is damaged or has another header. */
    static List<String> decodeLines(String header, byte[] bytes) {
        if (bytes.length == 0) {
            return List.of();
        }
        try (InputStream in = CheckedZstd.open(new ByteArrayInputStream(bytes))) {
            List<String> lines = new String(in.readAllBytes(), US_ASCII).lines().toList();
            return lines.isEmpty() || !lines.getFirst().equals(header) ? List.of() : lines.subList(1, lines.size());
        } catch (IOException e) {
            return List.of();
        }
    }

    static byte[] encodeLines(String header, Stream<String> lines) throws IOException {
        StringBuilder text = new StringBuilder(header + "\n");
        lines.forEachOrdered(line -> text.append(line).append('\n'));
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

    /** Returns {@link Instant#MAX} if the source has given up nothing. */
    Instant firstGone() {
        return gone.values().stream().min(Comparator.naturalOrder()).orElse(Instant.MAX);
    }
}
