package io.spg99.server.resource;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.IndexCache;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.pages.PageSource;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.pageserver.PageserverDirectory;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A source of pages that also knows whether a Pageserver and object storage can be reached. */
record WatchedPageSource(PageSource source, ObjectStore bucket, PageserverDirectory pageservers) implements PageSource {

    private static final Logger LOG = LoggerFactory.getLogger(WatchedPageSource.class);

    @Override
    public Start start(TimelineId timeline, int previous, IndexCache indexes) throws IOException {
        return source.start(timeline, previous, indexes);
    }

    @Override
    public ObjectStore objects(TimelineId timeline) {
        return source.objects(timeline);
    }

    @Override
    public boolean isRemote() {
        return source.isRemote();
    }

    @Override
    public boolean readsBucket(TimelineId timeline) {
        return source.readsBucket(timeline);
    }

    @Override
    public boolean canMakeSnapshots(TimelineId timeline) {
        if (pageservers.of(timeline).isEmpty()) {
            return false;
        }
        try {
            // Only the answer matters, and not whether the object exists.
            bucket.exists(PageKeys.startObject(timeline, 0));
            return true;
        } catch (IOException e) {
            LOG.debug("object storage does not answer: timeline={}", timeline, e);
            return false;
        }
    }
}
