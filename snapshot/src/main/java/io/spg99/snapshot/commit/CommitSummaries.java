package io.spg99.snapshot.commit;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What object storage holds about the commits of one timeline. All methods block.
 *
 * <pre>
 * timelines/&lt;id&gt;/commits/summaries/&lt;manifest&gt;   the {@link CommitSummary} at the manifest's end
 * timelines/&lt;id&gt;/commits/notable/&lt;manifest&gt;     the notable commits since the manifest before, if there are any
 * </pre>
 *
 * Both are stored before their manifest, and stay when it is deleted. A damaged object counts as a missing one.
 */
public final class CommitSummaries {

    private static final Logger LOG = LoggerFactory.getLogger(CommitSummaries.class);

    /** The most requests that run at once. A search among 4,000 manifests then takes three or four round trips. */
    private static final int PARALLEL = 16;

    /** The most lists of notable commits that are read at once. It is lower because they can be large. */
    private static final int PARALLEL_LISTS = 8;

    private final ObjectStore objects;
    private final SnapshotStore snapshots;
    private final String summaries;
    private final String notable;
    private final int parallel;

    public CommitSummaries(ObjectStore objects, TimelineId timeline) {
        this(objects, timeline, PARALLEL);
    }

    /** @param parallel the most requests at once of a search or a deletion */
    public CommitSummaries(ObjectStore objects, TimelineId timeline, int parallel) {
        this(new SnapshotStore(objects, timeline), parallel);
    }

    /** What it stores counts in the store's {@link SnapshotStore#addedBytes}. */
    public CommitSummaries(SnapshotStore snapshots) {
        this(snapshots, PARALLEL);
    }

    private CommitSummaries(SnapshotStore snapshots, int parallel) {
        this.parallel = parallel;
        this.objects = snapshots.objects();
        this.snapshots = snapshots;
        this.summaries = "timelines/" + snapshots.timeline() + "/commits/summaries/";
        this.notable = "timelines/" + snapshots.timeline() + "/commits/notable/";
    }

    /**
     * Stores the summary of a manifest that is about to be published. If it has one already, that one stays.
     *
     * @param commits the notable commits since the manifest from which it was made
     */
    public void put(String manifestName, CommitSummary summary, List<NotableCommit> commits) throws IOException {
        if (!commits.isEmpty()) {
            snapshots.put(
                    notable + manifestName, CommitCodec.encode(new CommitCodec.Notable(summary.upperBound(), commits)));
        }
        snapshots.put(summaries + manifestName, CommitCodec.encode(summary));
    }

    public String summaryPrefix() {
        return summaries;
    }

    public String notablePrefix() {
        return notable;
    }

    /** Returns a manifest's summary, or empty if it has none. */
    public Optional<CommitSummary> read(String manifestName) throws IOException {
        return read(summaries + manifestName, CommitCodec::decodeSummary);
    }

    /** Returns a manifest's summary. If it has none, the time at which it was made limits the times of its commits. */
    public CommitSummary of(Manifest manifest) throws IOException {
        return read(SnapshotStore.name(manifest)).orElseGet(() -> unseen(manifest));
    }

    /** Like {@link #of(Manifest)}. The result is empty if neither the summary nor the manifest can be read. */
    public Optional<CommitSummary> of(String manifestName) throws IOException {
        Optional<CommitSummary> summary = read(manifestName);
        try {
            return summary.isPresent()
                    ? summary
                    : Optional.of(unseen(snapshots.readHead(manifestName).manifest()));
        } catch (FileNotFoundException | CorruptSnapshotException e) {
            LOG.debug("a manifest has no commit time: name={}", manifestName, e);
            return Optional.empty();
        }
    }

    private static CommitSummary unseen(Manifest manifest) {
        return CommitSummary.unseen(Instant.ofEpochMilli(manifest.madeAtMillis()));
    }

    /** No commit in the manifest is later than the result. It is empty if neither summary nor manifest can be read. */
    public Optional<Instant> upperBound(String manifestName) throws IOException {
        return of(manifestName).map(CommitSummary::upperBound);
    }

    /**
     * Finds the newest manifest whose commits are all at or before a time. Among manifests without a summary the bounds
     * may be out of order. The result may then be an older manifest than necessary, but never one with a later commit,
     * and there is always a result if the oldest manifest qualifies.
     *
     * @param manifestNames the candidates, the oldest first, as {@link SnapshotStore#names} lists them
     */
    public Optional<String> newestUpTo(Instant time, List<String> manifestNames) throws IOException {
        return newestUpTo(time, manifestNames, CommitSummary::upperBound);
    }

    /** Like {@link #newestUpTo(Instant, List)}, with another time of each summary. */
    public Optional<String> newestUpTo(Instant time, List<String> manifestNames, Function<CommitSummary, Instant> bound)
            throws IOException {
        Optional<String> found = Optional.empty();
        List<String> open = manifestNames;
        while (!open.isEmpty()) {
            List<String> probes = spread(open);
            List<Optional<Instant>> bounds = Parallel.map(probes, parallel, name -> of(name).map(bound));
            int from = 0;
            int to = open.size();
            for (int i = probes.size() - 1; i >= 0 && from == 0; i--) {
                if (bounds.get(i).isEmpty()) {
                    continue;
                }
                if (bounds.get(i).get().isAfter(time)) {
                    to = open.indexOf(probes.get(i));
                } else {
                    found = Optional.of(probes.get(i));
                    from = open.indexOf(probes.get(i)) + 1;
                }
            }
            open = new ArrayList<>(open.subList(from, to));
            open.removeAll(probes);
        }
        return found;
    }

    /** Picks names at even distances, with the first and the last. */
    private static List<String> spread(List<String> names) {
        if (names.size() <= PARALLEL) {
            return names;
        }
        return IntStream.range(0, PARALLEL)
                .mapToObj(i -> names.get((int) ((names.size() - 1L) * i / (PARALLEL - 1))))
                .toList();
    }

    /**
     * Lists stored notable commits, the newest first. Each is listed once, also if two Pageservers have stored it.
     *
     * @param since commits before this time are left out
     * @param before only commits whose records begin before this position are listed
     */
    public List<NotableCommit> notable(Instant since, Lsn before, int limit) throws IOException {
        List<String> names = names(notable);
        // The first list that ends at or after the position may still have commits before it.
        long earlier = names.stream()
                .filter(name -> SnapshotStore.endOf(name).isBefore(before))
                .count();
        int unread = (int) Math.min(names.size(), earlier + 1);
        NavigableMap<Lsn, NotableCommit> found = new TreeMap<>();
        // An unread list has only commits before its end, so the commits from there on are complete.
        while (unread > 0
                && found.tailMap(SnapshotStore.endOf(names.get(unread - 1))).size() < limit) {
            List<String> batch = names.subList(Math.max(0, unread - PARALLEL_LISTS), unread);
            unread -= batch.size();
            for (Optional<CommitCodec.Notable> list :
                    Parallel.map(batch, PARALLEL_LISTS, name -> read(notable + name, CommitCodec::decodeNotable))) {
                if (list.isEmpty()) {
                    continue;
                }
                list.get().commits().stream()
                        .filter(commit ->
                                commit.before().isBefore(before) && !commit.at().isBefore(since))
                        .forEach(commit -> found.put(commit.before(), commit));
                if (list.get().upperBound().isBefore(since)) {
                    unread = 0;
                }
            }
        }
        return found.descendingMap().values().stream().limit(limit).toList();
    }

    /** Deletes what concerns only the WAL before a position. A manifest that ends there keeps its summary. */
    public void deleteBefore(Lsn position) throws IOException {
        List<String> keys = new ArrayList<>();
        names(summaries).stream()
                .filter(name -> SnapshotStore.endOf(name).isBefore(position))
                .forEach(name -> keys.add(summaries + name));
        names(notable).stream()
                .filter(name -> !SnapshotStore.endOf(name).isAfter(position))
                .forEach(name -> keys.add(notable + name));
        Parallel.map(keys, parallel, key -> {
            objects.delete(key);
            return key;
        });
    }

    private List<String> names(String prefix) throws IOException {
        return objects.list(prefix).stream()
                .map(key -> key.substring(prefix.length()))
                .filter(SnapshotStore.NAME.asMatchPredicate())
                .toList();
    }

    private <T> Optional<T> read(String key, SnapshotStore.Decoder<T> decoder) throws IOException {
        try (InputStream in = objects.open(key)) {
            return Optional.of(decoder.decode(key, in.readNBytes(CommitCodec.LONGEST)));
        } catch (FileNotFoundException e) {
            return Optional.empty();
        } catch (CorruptSnapshotException e) {
            LOG.warn("ignoring what was stored about commits: {}", e.getMessage());
            return Optional.empty();
        }
    }
}
