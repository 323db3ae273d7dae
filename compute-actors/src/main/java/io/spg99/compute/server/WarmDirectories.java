package io.spg99.compute.server;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.compute.image.WarmFiles;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.readthrough.SharedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The table of the data directories that a node keeps for the next wakes of sleeping databases. It is only in memory,
 * because the files were never synced. Any thread may call it, and no method blocks.
 */
public final class WarmDirectories implements SharedDisk.IdleFiles {

    private static final Logger LOG = LoggerFactory.getLogger(WarmDirectories.class);

    /** An entry takes up to 16 kB of the heap. */
    static final int MOST = 2000;

    /** This also bounds how long files stay if the request to discard them is lost. */
    static final Duration LONGEST = Duration.ofDays(1);

    /** Deletes a directory in the background, and then runs {@code after}, also if the deletion has failed. */
    @FunctionalInterface
    interface Deleter {
        void delete(Path directory, Runnable after);
    }

    /** Tells the other nodes. Its methods must not block. */
    public interface Listener {

        void onKept(String databaseId, int generation);

        /** What other nodes keep of this database is out of date. */
        void onStarted(String databaseId, int generation);
    }

    private record Entry(
            String databaseId, TimelineId timeline, long systemIdentifier, String image, WarmFiles files, Instant at) {

        boolean isBeginningOf(GenerationSpec spec, Recovery recovery) {
            return timeline.equals(spec.base().timeline())
                    && systemIdentifier == spec.base().systemIdentifier()
                    && image.equals(spec.image())
                    && files.generation() == recovery.parent()
                    && files.end().equals(recovery.end());
        }
    }

    private final Deleter deleter;
    private final InstantSource clock;
    private final CleanStops cleanStops = new CleanStops();
    private final AtomicLong bytesBeingDeleted = new AtomicLong();
    private final AtomicLong warmWakes = new AtomicLong();
    private final AtomicLong coldWakes = new AtomicLong();

    // The monitor guards the following fields.

    /** By database ID, oldest first. */
    private final SequencedMap<String, Entry> entries = new LinkedHashMap<>();

    /** The running generations of each database whose files may be kept. */
    private final Map<String, Set<Integer>> keepable = new HashMap<>();

    /** Empty while the node keeps nothing. */
    private Optional<Listener> listener = Optional.empty();

    WarmDirectories(Deleter deleter, InstantSource clock) {
        this.deleter = deleter;
        this.clock = clock;
    }

    /** These are {@linkplain #discard discarded} together with the files. */
    CleanStops cleanStops() {
        return cleanStops;
    }

    public void measure(MeterRegistry meters) {
        Map.of("warm", warmWakes, "cold", coldWakes)
                .forEach((cache, count) -> FunctionCounter.builder("spg99.wakes", count, AtomicLong::get)
                        .description("starts of tenants' writers on this node, by whether their files were kept")
                        .tag("cache", cache)
                        .register(meters));
        Gauge.builder("spg99.kept.directories.bytes", this, WarmDirectories::bytes)
                .description("bytes that the node keeps for the next wakes of sleeping databases")
                .register(meters);
    }

    /** Counts and logs a generation that has begun to serve. */
    public void countWake(GenerationSpec spec, boolean warm) {
        if (!spec.prepareOnly() && !isSystem(spec)) {
            (warm ? warmWakes : coldWakes).incrementAndGet();
            LOG.info(
                    "the wake is {}: database={} generation={}",
                    warm ? "warm" : "cold",
                    spec.databaseId(),
                    spec.generation());
        }
    }

    /** Keeps directories from now on. The caller must pass on every request to {@link #discard} one. */
    public synchronized void open(Listener told) {
        listener = Optional.of(told);
    }

    /** Discards all directories, and keeps none until the next {@link #open}. */
    public synchronized void close() {
        listener = Optional.empty();
        while (!entries.isEmpty()) {
            drop(entries.pollFirstEntry().getValue(), "the node keeps no files now");
        }
    }

    /** Returns true if this generation may be able to start on kept files. */
    public synchronized boolean has(GenerationSpec spec) {
        return !spec.prepareOnly() && !spec.logical() && entries.containsKey(spec.databaseId());
    }

    /**
     * Removes a database's entry, so that no files that a server has touched are ever listed. Returns the files if they are
     * exactly where the generation begins. The caller must then {@link #delete} their directory.
     */
    synchronized Optional<WarmFiles> take(GenerationSpec spec, Recovery recovery) {
        Entry entry = has(spec) ? entries.remove(spec.databaseId()) : null;
        if (entry == null) {
            return Optional.empty();
        }
        if (entry.isBeginningOf(spec, recovery)) {
            return Optional.of(entry.files());
        }
        drop(
                entry,
                "they are not the end of the history: kept=%s history=%s of generation %s"
                        .formatted(entry.files().end(), recovery.end(), recovery.parent()));
        return Optional.empty();
    }

    /** Slots need WAL and files that are not kept, so a database with logical replication always wakes cold. */
    synchronized void onStarting(GenerationSpec spec) {
        if (isSystem(spec) || !spec.databaseId().equals(GenerationSpec.databaseOf(spec))) {
            return;
        }
        Optional.ofNullable(entries.remove(spec.databaseId()))
                .ifPresent(old -> drop(old, "this start cannot use them"));
        listener.ifPresent(told -> told.onStarted(spec.databaseId(), spec.generation()));
        if (!spec.logical()) {
            keepable.computeIfAbsent(spec.databaseId(), id -> new HashSet<>()).add(spec.generation());
        }
    }

    synchronized boolean mayKeep(GenerationSpec spec) {
        return listener.isPresent()
                && keepable.getOrDefault(spec.databaseId(), Set.of()).contains(spec.generation());
    }

    /** Lists the files of a generation, unless they were to be discarded while they were being moved. */
    synchronized void add(GenerationSpec spec, WarmFiles files) {
        Entry entry = new Entry(
                spec.databaseId(),
                spec.base().timeline(),
                spec.base().systemIdentifier(),
                spec.image(),
                files,
                clock.instant());
        if (!mayKeep(spec)) {
            drop(entry, "the node may no longer keep them");
            return;
        }
        Optional.ofNullable(entries.remove(spec.databaseId())).ifPresent(old -> drop(old, "newer ones replace them"));
        entries.put(spec.databaseId(), entry);
        if (entries.size() > MOST) {
            drop(entries.pollFirstEntry().getValue(), "the node keeps those of too many databases");
        }
        listener.ifPresent(told -> told.onKept(spec.databaseId(), spec.generation()));
    }

    synchronized void onEnded(GenerationSpec spec) {
        forbid(spec.databaseId(), generation -> generation == spec.generation());
    }

    /** Discards the files of a database's generations up to this one, also of those that have not ended yet. */
    public synchronized void discard(String databaseId, int generation) {
        forbid(databaseId, running -> running <= generation);
        cleanStops.forget(databaseId, generation);
        Entry entry = entries.get(databaseId);
        if (entry != null && entry.files().generation() <= generation) {
            entries.remove(databaseId);
            drop(entry, "the database was stopped, restarted, restored, deleted or started elsewhere");
        }
    }

    private void forbid(String databaseId, Predicate<Integer> which) {
        keepable.computeIfPresent(databaseId, (id, generations) -> {
            generations.removeIf(which);
            return generations.isEmpty() ? null : generations;
        });
    }

    /** Call this regularly. */
    public synchronized void discardOld() {
        Instant oldest = clock.instant().minus(LONGEST);
        while (!entries.isEmpty() && entries.firstEntry().getValue().at().isBefore(oldest)) {
            drop(entries.pollFirstEntry().getValue(), "they are too old");
        }
    }

    @Override
    public synchronized long bytes() {
        return listedBytes() + bytesBeingDeleted.get();
    }

    private long listedBytes() {
        return entries.values().stream()
                .mapToLong(entry -> entry.files().bytes())
                .sum();
    }

    /** Size counts as well as age, so that one large database does not displace all small ones. */
    @Override
    public synchronized void shrinkTo(long bytes) {
        long excess = listedBytes() - bytes;
        if (excess <= 0) {
            return;
        }
        Instant soon = clock.instant().plus(Duration.ofMinutes(1));
        List<Entry> costliestFirst = entries.values().stream()
                .sorted(Comparator.comparingDouble(
                        entry -> -(double) entry.files().bytes()
                                * Duration.between(entry.at(), soon).toSeconds()))
                .toList();
        for (Entry entry : costliestFirst) {
            if (excess > 0) {
                entries.remove(entry.databaseId());
                drop(entry, "the disk needs the room");
                excess -= entry.files().bytes();
            }
        }
    }

    private void drop(Entry entry, String reason) {
        LOG.info(
                "the kept files are discarded: database={} generation={} reason={}",
                entry.databaseId(),
                entry.files().generation(),
                reason);
        long bytes = entry.files().bytes();
        bytesBeingDeleted.addAndGet(bytes);
        deleter.delete(entry.files().directory(), () -> bytesBeingDeleted.addAndGet(-bytes));
    }

    /** Deletes a directory that is not listed. */
    void delete(Path directory) {
        deleter.delete(directory, () -> {});
    }

    private static boolean isSystem(GenerationSpec spec) {
        return spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID);
    }
}
