package io.spg99.storage.safekeeper;

import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.spg99.base.thread.Parallel;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The older part of a timeline's lineage, which its history file and its Safekeepers may lack. A chunk is a compressed
 * history file, and ends with the first term of the next one. It is stored twice, because nothing else has those terms.
 * Chunks may overlap. All methods block.
 */
public final class LineageChunks {

    private static final Logger LOG = LoggerFactory.getLogger(LineageChunks.class);

    private static final String COPY = ".copy";
    private static final Pattern NAME = Pattern.compile("([0-9A-F]{16})-([0-9A-F]{16})-([0-7][0-9A-F]{7})\\.zst");

    /** Only the lineage of an older release fills several chunks at once. */
    private static final int MOST_TERMS = 5000;

    /** No line of a history file has 64 bytes. */
    private static final int MOST_BYTES = 64 * MOST_TERMS;

    /**
     * The terms of the WAL {@code [from, to)}.
     *
     * @param next the generation that begins at {@code to}
     */
    public record Chunk(String key, Lsn from, Lsn to, int next) {

        public String copyKey() {
            return key + COPY;
        }
    }

    private final ArchiveObjects objects;
    private final String prefix;

    LineageChunks(ArchiveObjects objects) {
        this.objects = objects;
        this.prefix = objects.layout().lineagePrefix();
    }

    public String prefix() {
        return prefix;
    }

    /** Returns the chunks of which at least one object exists, ordered by their beginning. */
    public List<Chunk> list() throws IOException {
        return parse(objects.store().list(prefix));
    }

    private List<Chunk> parse(List<String> keys) {
        return keys.stream()
                .map(key -> key.substring(prefix.length(), key.length() - (key.endsWith(COPY) ? COPY.length() : 0)))
                .distinct()
                .sorted()
                .map(NAME::matcher)
                .filter(Matcher::matches)
                .map(name -> new Chunk(
                        prefix + name.group(),
                        ArchiveLayout.lsn(name.group(1)),
                        ArchiveLayout.lsn(name.group(2)),
                        Integer.parseInt(name.group(3), 16)))
                .toList();
    }

    /** Returns the first position from {@code from} on that is in none of the listed chunks. */
    public static Lsn endFrom(List<Chunk> chunks, Lsn from) {
        Lsn end = from;
        for (Chunk chunk : chunks) {
            if (!chunk.from().isAfter(end)) {
                end = Lsn.max(end, chunk.to());
            }
        }
        return end;
    }

    /** See {@link WalArchive#lineage}. */
    WalHistory complete(WalHistory known, Lsn from, Lsn to) throws IOException {
        try {
            return withChunks(known, from, to);
        } catch (MissingWalException e) {
            // The archive of an older release gets its chunks only after the wake at which the Safekeepers cut.
            WalHistory stored = readHistoryFile(objects.list())
                    .filter(file -> file.terms().contains(known.first()))
                    .orElse(known);
            return withChunks(known.precededBy(stored), from, to);
        }
    }

    private WalHistory withChunks(WalHistory known, Lsn from, Lsn to) throws IOException {
        if (!known.lacks(from)) {
            return known;
        }
        Lsn end = Lsn.min(Lsn.max(to, from.plus(1)), known.begin());
        List<Chunk> chunks = list().stream()
                .filter(chunk -> chunk.to().isAfter(from) && chunk.from().isBefore(end))
                .toList();
        Lsn covered = endFrom(chunks, from);
        if (covered.isBefore(end)) {
            throw new MissingWalException("the archive lacks a part of the lineage: timeline="
                    + objects.layout().timeline() + " missing_from=" + covered);
        }
        NavigableMap<Integer, WalHistory.Term> older = new TreeMap<>();
        for (WalHistory part : Parallel.map(chunks, objects.parallelism(), this::read)) {
            part.terms().forEach(term -> older.put(term.generation(), term));
        }
        Deque<WalHistory.Term> terms = new ArrayDeque<>(known.terms());
        for (WalHistory.Term term :
                older.headMap(known.first().generation(), false).descendingMap().values()) {
            // After the loss of several Safekeepers, a later generation may have discarded a stored one.
            if (term.begin().isBefore(terms.getFirst().begin())) {
                terms.addFirst(term);
            }
        }
        WalHistory lineage = new WalHistory(List.copyOf(terms));
        return to.isAfter(known.begin()) ? lineage : lineage.upTo(end);
    }

    private WalHistory read(Chunk chunk) throws IOException {
        try {
            return read(chunk, chunk.key());
        } catch (FileNotFoundException | DamagedWalException e) {
            LOG.debug("a chunk of the lineage is read from its copy: object={}", chunk.key(), e);
        }
        try {
            return read(chunk, chunk.copyKey());
        } catch (FileNotFoundException e) {
            throw new MissingWalException("the archive lacks a part of the lineage: object=" + chunk.key());
        }
    }

    private WalHistory read(Chunk chunk, String key) throws IOException {
        try (InputStream object = objects.store().open(key);
                InputStream in = new ZstdInputStreamNoFinalizer(object)) {
            String content = new String(in.readNBytes(MOST_BYTES), StandardCharsets.US_ASCII);
            WalHistory terms = WalFiles.parseHistory(content, chunk.from(), chunk.next());
            if (in.read() >= 0 || !describe(terms).equals(chunk)) {
                throw new EOFException("its terms do not match its name");
            }
            return terms;
        } catch (ZstdIOException | EOFException | IllegalArgumentException e) {
            throw new DamagedWalException("a chunk of the lineage is damaged: object=" + key, e);
        }
    }

    /** The first chunk begins at zero, because a history file does not say where its timeline begins. */
    private static Lsn beginOf(WalHistory terms) {
        return terms.isCut() ? terms.begin() : Lsn.ZERO;
    }

    private Chunk describe(WalHistory terms) {
        WalHistory.Term next = terms.last();
        String name = "%016X-%016X-%08X.zst"
                .formatted(beginOf(terms).value(), next.begin().value(), next.generation());
        return new Chunk(prefix + name, beginOf(terms), next.begin(), next.generation());
    }

    /**
     * Stores the terms before the last one of {@code closed}, unless a chunk has them or their WAL was deleted. The terms
     * that it lacks come from the newest history file, so call this before that file is replaced.
     *
     * @return the size of the new objects
     */
    long add(ArchiveListing listing, WalHistory closed) throws IOException {
        // A crash may have left a chunk without its copy, which is stored second.
        List<Chunk> chunks = parse(objects.store().list(prefix).stream()
                .filter(key -> key.endsWith(COPY))
                .toList());
        WalHistory lineage = closed.isCut()
                ? readHistoryFile(listing).map(closed::precededBy).orElse(closed)
                : closed;
        long bytes = 0;
        Lsn from = endFrom(chunks, Lsn.max(beginOf(lineage), listing.deletedBefore()));
        while (lineage.terms().size() > 1 && from.isBefore(lineage.last().begin())) {
            List<WalHistory.Term> terms = lineage.from(from.plus(1)).terms();
            WalHistory part = new WalHistory(terms.subList(0, Math.min(terms.size(), MOST_TERMS)));
            bytes += put(part);
            from = endFrom(chunks, part.last().begin());
        }
        return bytes;
    }

    /** A damaged history file must not stop the archive. Its terms before a cut are usually in chunks already. */
    private Optional<WalHistory> readHistoryFile(ArchiveListing listing) throws IOException {
        if (listing.histories().isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(objects.readHistory(Lsn.ZERO, listing.histories().getLast()));
        } catch (DamagedWalException e) {
            LOG.info("a damaged history file is ignored: {}", e.getMessage());
            return Optional.empty();
        } catch (FileNotFoundException e) {
            // Another writer has usually replaced it since the listing.
            ArchiveListing later = objects.list();
            if (later.histories().equals(listing.histories())) {
                throw e;
            }
            return readHistoryFile(later);
        }
    }

    private long put(WalHistory terms) throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        try (OutputStream out = ArchiveObjects.compress(content)) {
            out.write(WalFiles.history(terms).getBytes(StandardCharsets.US_ASCII));
        }
        Chunk chunk = describe(terms);
        long bytes = 0;
        for (String key : List.of(chunk.key(), chunk.copyKey())) {
            bytes += objects.store().putIfAbsent(key, content.toByteArray()) ? content.size() : 0;
        }
        return bytes;
    }

    /** Returns the keys of the chunks whose WAL ends at or before that position. */
    List<String> keysBefore(Lsn position) throws IOException {
        return list().stream()
                .filter(chunk -> !chunk.to().isAfter(position))
                .flatMap(chunk -> Stream.of(chunk.key(), chunk.copyKey()))
                .toList();
    }
}
