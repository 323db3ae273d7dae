package io.spg99.pageserver.redo;

import io.spg99.pageserver.cache.PageCache;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes snapshots for computes that read them through the page service. It adds start objects, and keeps the cache up
 * to date.
 */
public final class ServingSnapshotMaker implements SnapshotMaker {

    private static final Logger LOG = LoggerFactory.getLogger(ServingSnapshotMaker.class);

    private final SnapshotMaker maker;
    private final PageCache cache;
    private final StartObjects startObjects;

    /** @param maker reads and writes through {@code cache} */
    public ServingSnapshotMaker(SnapshotMaker maker, PageCache cache, BaseFiles images) {
        this.maker = maker;
        this.cache = cache;
        this.startObjects = new StartObjects(cache, images);
    }

    @Override
    public Result advance(RedoJob job) throws IOException {
        Result result = maker.advance(job);
        // A generation that has shut down has no WAL after its snapshot.
        Optional<Manifest> last =
                result.newest().filter(snapshot -> snapshot.end().equals(job.end()));
        if (last.isPresent()) {
            try {
                startObjects.write(last.get());
            } catch (IOException e) {
                LOG.warn(
                        "no start object was written, so the next wake takes longer: timeline={} reason={}",
                        job.base().timeline(),
                        e.getMessage());
            }
        }
        return result;
    }

    @Override
    public boolean collect(TimelineId timeline) throws IOException {
        return maker.collect(timeline);
    }

    @Override
    public Duration serverCpu(TimelineId timeline) {
        return maker.serverCpu(timeline);
    }

    @Override
    public void forget(TimelineId timeline) {
        maker.forget(timeline);
        cache.forget(timeline);
    }
}
