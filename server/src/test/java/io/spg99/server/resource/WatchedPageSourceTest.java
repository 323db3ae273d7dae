package io.spg99.server.resource;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageSource;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchedPageSourceTest {

    private static final TimelineId TIMELINE = new TimelineId("0".repeat(32));

    @Test
    void snapshotsNeedAPageserverAndObjectStorage(@TempDir Path directory) throws IOException {
        ObjectStore bucket = new LocalObjectStore(directory);
        ObjectStore away = new ForwardingObjectStore(bucket) {
            @Override
            public boolean exists(String key) throws IOException {
                throw new IOException("the connection was refused");
            }
        };
        ActorRef<PageserverCommand> pageserver =
                TestInbox.<PageserverCommand>create().getRef();

        assertTrue(canMakeSnapshots(bucket, timeline -> Optional.of(pageserver)));
        assertFalse(canMakeSnapshots(away, timeline -> Optional.of(pageserver)));
        assertFalse(canMakeSnapshots(bucket, timeline -> Optional.empty()));
    }

    private static boolean canMakeSnapshots(ObjectStore bucket, PageserverDirectory pageservers) {
        return new WatchedPageSource(PageSource.local(bucket), bucket, pageservers).canMakeSnapshots(TIMELINE);
    }
}
