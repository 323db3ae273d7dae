package io.spg99.pageserver.serve;

import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.thread.Delay;
import io.spg99.base.thread.IoSupplier;
import io.spg99.pageserver.cache.PageCache;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.pages.Basebackup;
import io.spg99.snapshot.pages.Basebackups;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.pages.PageRequest;
import io.spg99.snapshot.pages.PageService;
import io.spg99.storage.object.ObjectRange;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers requests from the cache. Computes on the same node call it directly, and others through {@link PageServer}. */
public final class CachedPageService implements PageService {

    private static final Logger LOG = LoggerFactory.getLogger(CachedPageService.class);

    /** Loading layers takes CPU time, which the start itself needs first. */
    private static final Duration PULL_DELAY = Duration.ofMillis(200);

    private final PageCache cache;
    private final Basebackups basebackups;
    private final Delay afterStart;
    private final RequestCounters counters;

    /** The timelines whose layers are about to be pulled. */
    private final Set<TimelineId> pulling = ConcurrentHashMap.newKeySet();

    /** @param threads runs blocking tasks without a queue */
    public CachedPageService(PageCache cache, Executor threads, MeterRegistry meters) {
        this.cache = cache;
        this.basebackups = new Basebackups(cache, threads);
        this.afterStart = Delay.of(PULL_DELAY).on(threads);
        this.counters = new RequestCounters(meters);
    }

    RequestCounters counters() {
        return counters;
    }

    /** Whether the answer needs no request to the bucket, as far as that is known beforehand. */
    boolean isCached(PageRequest request) {
        return switch (request) {
            case PageRequest.Start start -> hasStartObject(start.timeline(), start.previous());
            case PageRequest.Blocks blocks -> blocks.ranges().stream().allMatch(cache::contains);
            case PageRequest.WholeObject object -> cache.contains(object.key());
        };
    }

    private boolean hasStartObject(TimelineId timeline, int previous) {
        return cache.contains(PageKeys.startObject(timeline, previous));
    }

    @Override
    public Basebackup basebackup(TimelineId timeline, int previous) throws IOException {
        return count(RequestCounters.Kind.BASEBACKUP, () -> {
            Optional<Basebackup> cached =
                    hasStartObject(timeline, previous) ? basebackups.startObject(timeline, previous) : Optional.empty();
            Basebackup basebackup = cached.isPresent() ? cached.get() : basebackups.find(timeline, previous);
            if (basebackup.snapshot().isPresent() && pulling.add(timeline)) {
                afterStart.run(() -> pull(timeline, basebackup));
            }
            return basebackup;
        });
    }

    private void pull(TimelineId timeline, Basebackup basebackup) {
        pulling.remove(timeline);
        SnapshotStore store = new SnapshotStore(basebackup.before(cache), timeline);
        try {
            cache.pull(store.objectsOf(store.read(basebackup.snapshot().orElseThrow())));
        } catch (IOException e) {
            LOG.debug("the layers of a snapshot are not loaded in advance: timeline={}", timeline, e);
        }
    }

    @Override
    public List<byte[]> blocks(TimelineId reader, List<ObjectRange> ranges) throws IOException {
        return count(RequestCounters.Kind.BLOCKS, () -> cache.read(ranges));
    }

    @Override
    public byte[] object(TimelineId reader, String key) throws IOException {
        return count(RequestCounters.Kind.OBJECT, () -> {
            try (InputStream in = cache.open(key)) {
                byte[] content = in.readNBytes(MOST_BYTES);
                if (in.read() >= 0) {
                    throw new IOException("the object is too large for the page service: key=" + key);
                }
                return content;
            }
        });
    }

    private <T> T count(RequestCounters.Kind kind, IoSupplier<T> work) throws IOException {
        try {
            T answer = work.get();
            counters.count(kind, RequestCounters.Outcome.OK);
            return answer;
        } catch (IOException e) {
            // That an object does not exist is a correct answer: a crashed generation leaves no shutdown state.
            boolean answered = e instanceof FileNotFoundException;
            counters.count(kind, answered ? RequestCounters.Outcome.OK : RequestCounters.Outcome.FAILED);
            throw e;
        }
    }
}
