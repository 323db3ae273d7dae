package io.spg99.pageserver;

import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.PlatformArchitecture;
import io.spg99.compute.image.ReadThroughCaches;
import io.spg99.compute.image.SnapshotFiles;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.pages.PageSource;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class PageserverFixtures {

    private PageserverFixtures() {}

    public static SnapshotFiles snapshotFiles(
            BaseImages images, ObjectStore objects, OsUser user, ReadThroughCaches caches) {
        return new SnapshotFiles(
                images, PageSource.local(objects), user, caches, new PlatformArchitecture(objects, true));
    }

    public static PageserverSettings pageserverSettings(
            int workers,
            int sharedBuffersMb,
            Duration redoDeadline,
            long cacheLimit,
            long walForSnapshot,
            Duration mostAge,
            Duration delay,
            Duration bootLimit,
            Duration retryAfter,
            Duration retention) {
        return new PageserverSettings(
                workers,
                sharedBuffersMb,
                redoDeadline,
                cacheLimit,
                walForSnapshot,
                mostAge,
                delay,
                bootLimit,
                retryAfter,
                retention,
                Confinement.DEFAULT,
                0);
    }

    public static RedoJob redoJob(
            TimelineBase base, String image, WalHistory history, Lsn end, List<WalSource> sources) {
        return new RedoJob(base, image, history, end, sources, false, false);
    }

    public static WalUploader walUploader(ObjectStore objects, TlsIdentity identity) {
        return new WalUploader(objects, identity, new CompositeMeterRegistry(), LineageChunking.DEFAULT);
    }

    public static PageserverCommand.Advance advance(
            TimelineBase base,
            String image,
            WalHistory history,
            Lsn end,
            List<WalSource> sources,
            boolean over,
            boolean booting,
            ActorRef<PageserverReply> replyTo) {
        return new PageserverCommand.Advance(
                base,
                image,
                history,
                end,
                sources,
                over,
                booting,
                replyTo,
                base.end(),
                Optional.empty(),
                base.timeline().value());
    }
}
