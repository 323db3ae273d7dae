package io.spg99.nodes.pageserver;

import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.postgres.WalFiles;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.thread.Parallel;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.WalHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Fills a timeline's {@link WalArchive}. */
final class WalArchiver {

    private static final String HISTORY = ".history";

    /** One connection to a bucket is slower than a busy database writes WAL. */
    private static final int PARALLEL_SEGMENTS = 8;

    private WalArchiver() {}

    /**
     * Archives what is complete and not there yet. The cost does not depend on the WAL before {@code start}.
     *
     * @param pgWal   holds the segments of {@code history} from {@code start}, the start of a segment, to {@code end}
     * @param history lineage up to {@code end}, which two Safekeepers have
     * @return by how many bytes the archive has grown
     */
    static long add(
            WalArchive archive,
            ObjectStore objects,
            Path pgWal,
            WalHistory history,
            int segmentSize,
            Lsn start,
            Lsn end)
            throws IOException {
        // A name begins with its generation, so the list has the later segments and the later history files.
        long before = start.segment(segmentSize) - 1;
        Set<String> there = new HashSet<>(objects.listAfter(archive.prefix(), archive.key(history, before)));
        long added = addHistory(archive, objects, history, history.generationOfSegment(before, segmentSize), there);
        List<String> missing = new ArrayList<>();
        for (Lsn at = start; !at.plus(segmentSize).isAfter(end); at = at.plus(segmentSize)) {
            String key = archive.key(history, at.segment(segmentSize));
            if (!there.contains(key)) {
                missing.add(key);
            }
        }
        List<Long> sizes = Parallel.map(missing, PARALLEL_SEGMENTS, key -> {
            Path file = pgWal.resolve(key.substring(archive.prefix().length()));
            return objects.putIfAbsent(key, file) ? Files.size(file) : 0L;
        });
        return added + sizes.stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Keeps only the last history file. It has all that the earlier ones had, and a thousand starts would leave 15 MB.
     *
     * @param listedFrom the generation at whose segment the list began. Its history file sorts before its segments and
     *     is not in {@code there}. The run that made the previous snapshot has deleted those of earlier generations
     * @return by how many bytes the archive has grown
     */
    private static long addHistory(
            WalArchive archive, ObjectStore objects, WalHistory history, int listedFrom, Set<String> there)
            throws IOException {
        if (history.terms().size() == 1) {
            return 0;
        }
        String last = archive.prefix() + WalFiles.historyName(history.last().generation());
        String unlisted = archive.prefix() + WalFiles.historyName(listedFrom);
        List<String> present = new ArrayList<>(
                there.stream().filter(key -> key.endsWith(HISTORY)).toList());
        if (objects.exists(unlisted)) {
            present.add(unlisted);
        }
        long added = 0;
        if (!present.contains(last)) {
            byte[] content = WalFiles.history(history).getBytes(StandardCharsets.US_ASCII);
            added += objects.putIfAbsent(last, content) ? content.length : 0;
        }
        for (String key : present) {
            if (key.compareTo(last) < 0) {
                added -= objects.size(key);
                objects.delete(key);
            }
        }
        return added;
    }
}
