package io.spg99.snapshot;

import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.Slru;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Decides what a start writes of {@code pg_xact} and {@code pg_multixact}. PostgreSQL changes their pages in critical
 * sections, where a failed read ends the server. So the pages that it can still change must not depend on the source.
 */
final class SlruSegments {

    private static final String TWO_PHASE = "pg_twophase/";
    private static final Pattern PREPARED = Pattern.compile(TWO_PHASE + "[0-9A-F]{16}");

    /** A segment of pg_xact has 2^20 transactions, and their IDs have 32 bits. */
    private static final int XACT_SEGMENT_BITS = 20;

    private static final int XACT_SEGMENTS = 1 << (Integer.SIZE - XACT_SEGMENT_BITS);

    private SlruSegments() {}

    /** Returns empty for other files, and for a segment of one page, which is written like any small file. */
    static Optional<RelationFile> readThrough(SnapshotFile file) {
        return file.size() > Blocks.SIZE && file.size() % Blocks.SIZE == 0 ? Slru.parse(file.path()) : Optional.empty();
    }

    /** Returns the parts of read-through segments that must be on the disk before PostgreSQL starts. */
    static List<FilePart> startParts(Manifest manifest) {
        Map<RelationFile, SnapshotFile> segments = new HashMap<>();
        List<String> prepared = new ArrayList<>();
        for (SnapshotFile file : manifest.files()) {
            Slru.parse(file.path()).ifPresent(segment -> segments.put(segment, file));
            if (file.path().startsWith(TWO_PHASE)
                    && PREPARED.matcher(file.path()).matches()) {
                prepared.add(file.path());
            }
        }
        Map<RelationFile, FilePart> parts = new TreeMap<>();
        prepared.forEach(path -> addSince(
                (int) HexFormat.fromHexDigitsToLong(path, TWO_PHASE.length(), path.length()), segments, parts));
        segments.forEach((segment, file) -> {
            // After a wraparound, the newest segment does not have the highest number.
            RelationFile next = new RelationFile(segment.database(), segment.relation() + 1, segment.fork(), 0);
            if (file.blocks() > 0 && (file.blocks() < Slru.SEGMENT_BLOCKS || !segments.containsKey(next))) {
                parts.putIfAbsent(segment, new FilePart(file, file.blocks() - 1, 1));
            }
        });
        return parts.values().stream()
                .filter(part -> readThrough(part.file()).isPresent())
                .toList();
    }

    /** The subtransactions of a prepared transaction can have any later ID. */
    private static void addSince(int xid, Map<RelationFile, SnapshotFile> segments, Map<RelationFile, FilePart> parts) {
        for (int number = xid >>> XACT_SEGMENT_BITS; ; number = (number + 1) % XACT_SEGMENTS) {
            RelationFile segment = Slru.XACT.segment(number);
            SnapshotFile file = segments.get(segment);
            if (file == null || parts.put(segment, new FilePart(file, 0, file.blocks())) != null) {
                return;
            }
        }
    }
}
