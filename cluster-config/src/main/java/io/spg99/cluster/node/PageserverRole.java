package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.spg99.nodes.pageserver.Pageserver;
import io.spg99.nodes.pageserver.PageserverSettings;
import io.spg99.nodes.pageserver.RedoWorker;
import io.spg99.storage.readthrough.ReadThroughLibrary;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.time.Clock;

/** Starts the Pageserver of this node. */
final class PageserverRole {

    private PageserverRole() {}

    /** Waits until the node's storage is open. */
    static void start(NodeContext node) throws IOException {
        NodeResources.Storage storage = node.resources().storage();
        Config config = node.config();
        PageserverSettings settings = PageserverSettings.defaults()
                .withWalForSnapshot(config.getBytes("spg99.pageserver.wal-for-snapshot"))
                .withRedoDeadline(config.getDuration("spg99.pageserver.redo-deadline"))
                .withRetention(config.getDuration("spg99.pageserver.retention"));
        RedoWorker worker = RedoWorker.open(
                storage.binaries(),
                storage.user(),
                new ImageFiles(storage.images()),
                storage.objects(),
                node.pki().internal(TlsIdentity.PAGESERVER),
                ReadThroughLibrary.install(storage.binaries().home().resolveSibling("native")),
                node.settings().postgres().resolve("redo"),
                settings,
                Clock.systemUTC(),
                ManifestFormats.of(node));
        node.spawn(Pageserver.create(settings, worker, Clock.systemUTC()), "pageserver");
    }
}
