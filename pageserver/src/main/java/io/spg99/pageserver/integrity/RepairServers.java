package io.spg99.pageserver.integrity;

import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.SnapshotMaker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.pageserver.seal.RelationNames;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;

/**
 * Starts the PostgreSQL servers of repairs.
 *
 * @param directory like the directory of {@link RedoWorker#open}, but a different one
 */
public record RepairServers(
        PostgresBinaries binaries,
        OsUser user,
        BaseFiles images,
        TlsIdentity identity,
        ReadThroughLibrary library,
        Path directory,
        PageserverSettings settings) {

    /** Returns a redo worker that reads and writes these objects. */
    SnapshotMaker redoOver(ObjectStore objects, boolean patches) throws IOException {
        return RedoWorker.open(
                        binaries,
                        user,
                        images,
                        objects,
                        identity,
                        library,
                        directory,
                        settings,
                        ClusterClock.CLOCK,
                        new WalUploader(objects, identity, new CompositeMeterRegistry(), LineageChunking.DEFAULT))
                .withPatches(() -> patches);
    }

    /** See {@link RelationNames#of}. */
    Map<String, String> relations(ObjectStore objects, TimelineBase base, Set<String> files) throws IOException {
        return new RelationNames(binaries, user, images, library, directory, settings).of(objects, base, files);
    }
}
