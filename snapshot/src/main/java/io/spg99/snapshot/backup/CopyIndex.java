package io.spg99.snapshot.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.base.text.Digests;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * This index lets a pass skip the timelines and the databases that have not changed. It is one object, which a pass
 * replaces at its end. If it is lost or outdated, the next pass only takes longer. Thread-safe.
 *
 * <pre>
 * spg99 copy index 1
 * prefix &lt;name&gt; &lt;source&gt; &lt;copy&gt; &lt;version&gt; &lt;read at&gt; &lt;gone at&gt;
 * checked &lt;digest of what a check has depended on&gt; &lt;its result&gt;
 * </pre>
 */
final class CopyIndex {

    static final String KEY = "backup/index";

    private static final String HEADER = "spg99 copy index 1";

    private static final int DIGEST_BYTES = 12;

    /**
     * A timeline, or the base images.
     *
     * @param source the digest of the source's listing, or {@link #UNFINISHED}
     * @param copy the digest of the target's listing, as the pass has left it
     * @param version changes whenever a pass does not skip the timeline
     * @param readAt the objects that were due by this time have been read again
     * @param goneAt the earliest time in {@link CopyNotes#gone}, or {@link Instant#MAX}
     */
    record Entry(String source, String copy, String version, Instant readAt, Instant goneAt) {

        /** This value equals no digest, so the next pass does not skip the timeline. */
        static final String UNFINISHED = "-";
    }

    final Map<String, Entry> entries = new ConcurrentHashMap<>();

    private final Map<String, String> earlierResults = new ConcurrentHashMap<>();

    /** Only these are stored, so the results of deleted and changed databases disappear. */
    private final Map<String, String> results = new ConcurrentHashMap<>();

    /** Reads the index of a copy. Blocks. */
    static CopyIndex read(ObjectStore target) throws IOException {
        return decode(ObjectTransfers.bytes(target, KEY));
    }

    static CopyIndex decode(byte[] bytes) {
        CopyIndex index = new CopyIndex();
        try {
            for (String line : CopyNotes.decodeLines(HEADER, bytes)) {
                String[] words = line.split(" ", -1);
                if (words.length == 7 && words[0].equals("prefix")) {
                    index.entries.put(
                            words[1],
                            new Entry(words[2], words[3], words[4], Instant.parse(words[5]), Instant.parse(words[6])));
                } else if (words.length == 3 && words[0].equals("checked")) {
                    index.earlierResults.put(words[1], words[2]);
                }
            }
            return index;
        } catch (DateTimeParseException e) {
            return new CopyIndex();
        }
    }

    byte[] encode() throws IOException {
        return CopyNotes.encodeLines(
                HEADER,
                Stream.concat(
                        entries.entrySet().stream().map(entry -> line(entry.getKey(), entry.getValue())),
                        results.entrySet().stream()
                                .map(result -> "checked " + result.getKey() + " " + result.getValue())));
    }

    private static String line(String name, Entry entry) {
        return "prefix %s %s %s %s %s %s"
                .formatted(name, entry.source(), entry.copy(), entry.version(), entry.readAt(), entry.goneAt());
    }

    Optional<Entry> entry(String name) {
        return Optional.ofNullable(entries.get(name));
    }

    Optional<String> recall(String digest) {
        return Optional.ofNullable(results.computeIfAbsent(digest, earlierResults::get));
    }

    void remember(String digest, String result) {
        results.put(digest, result);
    }

    static String digest(Stream<?> parts) {
        MessageDigest digest = Digests.sha256();
        parts.forEachOrdered(part -> digest.update((part + "\n").getBytes(UTF_8)));
        return HexFormat.of().formatHex(digest.digest(), 0, DIGEST_BYTES);
    }
}
