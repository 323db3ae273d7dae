package io.spg99.storage.safekeeper;

import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.ArchivedWal.Kind;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The keys of a timeline's archive. The parsers return nothing for a key of another form. */
record ArchiveLayout(TimelineId timeline, int segmentSize) {

    private static final String COMPRESSED = ".zst";

    private static final Pattern TAIL = Pattern.compile("([0-9A-F]{16})-([0-9A-F]{16})-([0-9A-F]{8})");
    private static final Pattern HISTORY = Pattern.compile("([0-9A-F]{8})\\.history");
    private static final Pattern BEGIN = Pattern.compile("[0-9A-F]{16}");

    /** Returns the prefix of segments and history files. */
    String walPrefix() {
        return "timelines/" + timeline + "/wal/";
    }

    String tailPrefix() {
        return "timelines/" + timeline + "/tail/";
    }

    String lineagePrefix() {
        return "timelines/" + timeline + "/lineage/";
    }

    String beginPrefix() {
        return "timelines/" + timeline + "/wal-begin/";
    }

    String rawKey(WalHistory history, long segment) {
        return walPrefix() + WalSegmentName.of(history.generationOfSegment(segment, segmentSize), segment, segmentSize);
    }

    String historyKey(int generation) {
        return walPrefix() + WalFiles.historyName(generation);
    }

    String beginKey(Lsn begin) {
        return beginPrefix() + "%016X".formatted(begin.value());
    }

    /** @param history reaches at least to the end of the segment */
    ArchivedWal segment(WalHistory history, long segment, boolean compressed) {
        return parseSegment(rawKey(history, segment) + (compressed ? COMPRESSED : ""))
                .orElseThrow();
    }

    ArchivedWal tail(int generation, Lsn from, Lsn to) {
        String key = tailPrefix() + "%016X-%016X-%08X".formatted(from.value(), to.value(), generation);
        return new ArchivedWal(key, Kind.TAIL, generation, from, to);
    }

    Optional<ArchivedWal> parseSegment(String key) {
        boolean compressed = key.endsWith(COMPRESSED);
        String name = key.substring(walPrefix().length(), key.length() - (compressed ? COMPRESSED.length() : 0));
        return WalSegmentName.parse(name, segmentSize).map(parsed -> {
            Lsn from = new Lsn(parsed.number() * segmentSize);
            Kind kind = compressed ? Kind.COMPRESSED_SEGMENT : Kind.RAW_SEGMENT;
            return new ArchivedWal(key, kind, parsed.generation(), from, from.plus(segmentSize));
        });
    }

    Optional<ArchivedWal> parseTail(String key) {
        return match(TAIL, tailPrefix(), key)
                .map(name -> tail(Integer.parseUnsignedInt(name.group(3), 16), lsn(name.group(1)), lsn(name.group(2))))
                .filter(tail -> tail.from().isBefore(tail.to())
                        && tail.from().segment(segmentSize) == tail.to().segment(segmentSize));
    }

    /** Returns the generation of a history file. */
    Optional<Integer> parseHistory(String key) {
        return match(HISTORY, walPrefix(), key).map(name -> Integer.parseUnsignedInt(name.group(1), 16));
    }

    Optional<Lsn> parseBegin(String key) {
        return match(BEGIN, beginPrefix(), key).map(name -> lsn(name.group()));
    }

    private static Optional<Matcher> match(Pattern form, String prefix, String key) {
        return Optional.of(form.matcher(key.substring(prefix.length()))).filter(Matcher::matches);
    }

    static Lsn lsn(String hex) {
        return new Lsn(Long.parseUnsignedLong(hex, 16));
    }
}
