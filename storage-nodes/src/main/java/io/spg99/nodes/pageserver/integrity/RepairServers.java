package io.spg99.nodes.pageserver.integrity;

import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.spg99.nodes.pageserver.BaseFiles;
import io.spg99.nodes.pageserver.PageserverSettings;
import io.spg99.nodes.pageserver.RedoWorker;
import io.spg99.nodes.pageserver.RelationNames;
import io.spg99.nodes.pageserver.SnapshotMaker;
import io.spg99.nodes.pageserver.WalUploader;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.readthrough.ReadThroughLibrary;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.time.ClusterClock;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;

/**
 * Starts the PostgreSQL servers of repairs.
 *
 * @param directory as for {@link RedoWorker#open}, and not the same one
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
