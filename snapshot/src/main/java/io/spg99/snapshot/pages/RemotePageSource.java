package io.spg99.snapshot.pages;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.spg99.base.thread.IoSupplier;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.IndexCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads snapshots from the Pageserver of each timeline, and from the bucket whenever that gives no answer. */
public final class RemotePageSource implements PageSource {

    private static final Logger LOG = LoggerFactory.getLogger(RemotePageSource.class);

    private final ObjectStore bucket;
    private final Function<TimelineId, Optional<PageService>> pageservers;
    private final Basebackups direct;
    private final Timer fromPageserver;
    private final Timer fromBucket;

    @FunctionalInterface
    private interface Request<T> {
        T send(PageService service) throws IOException;
    }

    /** @param beside runs blocking tasks without a queue */
    public RemotePageSource(
            ObjectStore bucket,
            Function<TimelineId, Optional<PageService>> pageservers,
            Executor beside,
            MeterRegistry meters) {
        this.bucket = bucket;
        this.pageservers = pageservers;
        this.direct = new Basebackups(bucket, beside);
        this.fromPageserver = readsFrom("pageserver", meters);
        this.fromBucket = readsFrom("bucket", meters);
    }

    private static Timer readsFrom(String source, MeterRegistry meters) {
        return Timer.builder("spg99.page.reads")
                .description("Requests of computes for snapshot data, by where the answer came from")
                .tag("source", source)
                .serviceLevelObjectives(
                        IntStream.of(250, 500, 1000, 2500, 5000, 10_000, 25_000, 50_000, 100_000, 500_000)
                                .mapToObj(micros -> Duration.ofNanos(micros * 1000L))
                                .toArray(Duration[]::new))
                .register(meters);
    }

    @Override
    public Start start(TimelineId timeline, int previous, IndexCache indexes) throws IOException {
        Basebackup basebackup =
                ask(timeline, service -> service.basebackup(timeline, previous), () -> direct.find(timeline, previous));
        ObjectStore objects = basebackup.before(objects(timeline));
        SnapshotStore store = new SnapshotStore(objects, timeline, indexes);
        Optional<String> name = basebackup.snapshot();
        Optional<Manifest> snapshot = Optional.empty();
        if (name.isPresent()) {
            try {
                snapshot = Optional.of(store.read(name.get()));
            } catch (CorruptSnapshotException e) {
                // This logs the damage, and goes back to an earlier snapshot.
                snapshot = store.newest();
            }
        }
        HotBlocks lists = new HotBlocks(objects, timeline);
        // The result must not refer to the basebackup, because a generation may keep it for as long as it runs.
        Optional<String> list = basebackup.prewarmList();
        return new Start(objects, store, snapshot, basebackup.isStartObject() ? () -> lists.read(list) : lists::newest);
    }

    @Override
    public ObjectStore objects(TimelineId timeline) {
        return new TimelineObjects(timeline);
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public boolean readsBucket(TimelineId timeline) {
        return pageservers.apply(timeline).isEmpty();
    }

    private <T> T ask(TimelineId timeline, Request<T> request, IoSupplier<T> otherwise) throws IOException {
        long began = System.nanoTime();
        Optional<PageService> service = pageservers.apply(timeline);
        if (service.isPresent()) {
            try {
                return record(fromPageserver, began, request.send(service.get()));
            } catch (FileNotFoundException e) {
                throw e;
            } catch (IOException e) {
                LOG.debug("reading the bucket instead: timeline={} reason={}", timeline, e.toString());
            }
        }
        return record(fromBucket, began, otherwise.get());
    }

    private static <T> T record(Timer timer, long beganNanos, T answer) {
        timer.record(System.nanoTime() - beganNanos, TimeUnit.NANOSECONDS);
        return answer;
    }

    /** Everything but reads of served objects goes to the bucket. So does {@link #reread}. */
    private final class TimelineObjects extends ForwardingObjectStore {
        private final TimelineId timeline;

        TimelineObjects(TimelineId timeline) {
            super(bucket);
            this.timeline = timeline;
        }

        @Override
        public InputStream open(String key) throws IOException {
            return PageKeys.isServed(key)
                    ? ask(
                            timeline,
                            service -> new ByteArrayInputStream(service.object(timeline, key)),
                            () -> bucket.open(key))
                    : bucket.open(key);
        }

        @Override
        public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
            for (ObjectRange range : ranges) {
                if (range.length() > PageService.MOST_BYTES || !PageKeys.isServed(range.key())) {
                    return bucket.read(ranges);
                }
            }
            return ask(timeline, service -> readInBatches(service, ranges), () -> bucket.read(ranges));
        }

        private List<byte[]> readInBatches(PageService service, List<ObjectRange> ranges) throws IOException {
            List<byte[]> parts = new ArrayList<>(ranges.size());
            while (parts.size() < ranges.size()) {
                int first = parts.size();
                int end = first;
                long room = PageService.MOST_BYTES;
                while (end < ranges.size()
                        && end - first < PageService.MOST_RANGES
                        && ranges.get(end).length() <= room) {
                    room -= ranges.get(end++).length();
                }
                parts.addAll(service.blocks(timeline, ranges.subList(first, end)));
            }
            return parts;
        }
    }
}
