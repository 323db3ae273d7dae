package io.spg99.server.storage;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.SteadyClock;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.server.Trash;
import io.spg99.compute.server.WriterRules;
import io.spg99.pageserver.Pageserver;
import io.spg99.pageserver.SnapshotForSeal;
import io.spg99.pageserver.cache.PageCache;
import io.spg99.pageserver.commit.CommitReader;
import io.spg99.pageserver.integrity.DatabaseInspector;
import io.spg99.pageserver.integrity.DatabaseVerifier;
import io.spg99.pageserver.integrity.RepairServers;
import io.spg99.pageserver.prepare.BranchPreparer;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.ServingSnapshotMaker;
import io.spg99.pageserver.redo.SnapshotMaker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.pageserver.seal.HistoryService;
import io.spg99.pageserver.seal.Sealer;
import io.spg99.pageserver.serve.CachedPageService;
import io.spg99.pageserver.serve.PageServer;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.server.adoption.BucketService;
import io.spg99.server.adoption.BucketTimelines;
import io.spg99.server.adoption.UploadFence;
import io.spg99.server.resource.GapWatch;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.resource.NodeResources;
import io.spg99.server.resource.PageServices;
import io.spg99.server.scrub.PageserverInspections;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.system.SystemRecordCheck;
import io.spg99.server.system.SystemTimeline;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.pageserver.PageServiceLocator;
import io.spg99.storage.safekeeper.LineageChunking;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the Pageserver of this node. */
public final class PageserverRole {

    private static final Logger LOG = LoggerFactory.getLogger(PageserverRole.class);

    private static final String PORT = "spg99.pageserver.port";

    private static final String MAX_MANIFEST_VERSION = "spg99.pageserver.max-manifest-version";

    /** The directory of a seal or a snapshot can take gigabytes, so only a few may wait for their deletion. */
    private static final int DIRECTORIES_IN_TRASH = 2;

    private PageserverRole() {}

    /** Waits until the node's storage is open. */
    public static void start(NodeContext node, BooleanSupplier clockCompared, GapWatch gaps) throws IOException {
        NodeResources.Storage storage = node.resources().storage();
        Config config = node.config();
        PageserverSettings settings = PageserverSettings.defaults()
                .withWalForSnapshot(config.getBytes("spg99.pageserver.wal-for-snapshot"))
                .withMaxWalForSnapshot(maxWalForSnapshot(config))
                .withRedoDeadline(config.getDuration("spg99.pageserver.redo-deadline"))
                .withRetention(config.getDuration("spg99.pageserver.retention"))
                .withConfinement(Confinement.of(config));
        UploadFence bucket = new UploadFence(storage.objects(), SteadyClock.CLOCK);
        // A local directory needs no second copy on the same disk.
        Optional<PageCache> cache =
                ObjectStorage.isLocal(config) ? Optional.empty() : Optional.of(startPageService(node, storage, bucket));
        Trash trash = new Trash(node.settings().postgres().resolve("seal-trash"), DIRECTORIES_IN_TRASH);
        node.resources().add(trash);
        trash.resume();
        ImageFiles images = new ImageFiles(storage.images(), Optional.of(trash));
        ObjectStore objects = cache.isPresent() ? cache.get() : bucket;
        TlsIdentity identity = node.pki().internal(TlsIdentity.PAGESERVER);
        ReadThroughLibrary library =
                ReadThroughLibrary.install(storage.binaries().platformLibraries());
        Path postgres = node.settings().postgres();
        Clock clock = ClusterClock.CLOCK;
        WalUploader uploader =
                new WalUploader(objects, identity, node.resources().meters(), LineageChunking.of(config));
        boolean patches = allowsPatches(config);
        RedoWorker worker = RedoWorker.open(
                        storage.binaries(),
                        storage.user(),
                        images,
                        objects,
                        identity,
                        library,
                        postgres.resolve("redo"),
                        settings,
                        clock,
                        uploader)
                .withPatches(() -> patches)
                .keepingFiles(config.getBytes("spg99.pageserver.kept-files-size"));
        SnapshotMaker maker = cache.isPresent() ? new ServingSnapshotMaker(worker, cache.get(), images) : worker;
        SnapshotForSeal snapshots = new SnapshotForSeal(
                node.spawn(Pageserver.create(settings, maker, SteadyClock.CLOCK), "pageserver", OnFailure.END_NODE),
                uploader,
                node.system().scheduler(),
                settings.redoDeadline());
        Sealer sealer = Sealer.open(
                        storage.binaries(),
                        storage.user(),
                        images,
                        objects,
                        library,
                        postgres.resolve("seal"),
                        settings,
                        clock)
                .with(new BranchPreparer(
                        new WriterRules(storage.binaries(), storage.images(), config),
                        config.getDuration("spg99.pageserver.prepare-limit")))
                .reportingDamageTo(worker::discardKeptFiles);
        HistoryCollector collector = new HistoryCollector(objects, settings.retention(), clock, clockCompared);
        SystemTimeline system = node.systemTimeline();
        TimelineDeletion deletion = new TimelineDeletion(system, collector, () -> gaps.at(clock.instant()));
        DatabaseInspector inspector = new DatabaseInspector(
                bucket,
                cache,
                uploader,
                new RepairServers(
                        storage.binaries(),
                        storage.user(),
                        images,
                        identity,
                        library,
                        postgres.resolve("repair"),
                        settings),
                postgres.resolve("repair-objects"),
                new DatabaseInspector.Pace(config.getBytes("spg99.scrub.rate"), DatabaseVerifier.SETTLING));
        PageserverInspections inspections = new PageserverInspections(
                inspector, new SystemRecordCheck(storage.objects(), system, system.recovery()));
        node.spawn(
                HistoryService.create(new PageserverHistory(
                        uploader,
                        snapshots,
                        sealer,
                        collector,
                        deletion,
                        new Pins(storage.objects()),
                        new CommitReader(objects),
                        worker,
                        inspections,
                        storage.builds(),
                        cache)),
                "history",
                OnFailure.RESTART);
        node.spawn(
                BucketService.create(
                        new BucketTimelines(objects, bucket, system, storage.images(), deletion),
                        node.resources().blocking(NodeRole.PAGESERVER)),
                "bucket-timelines",
                OnFailure.RESTART);
    }

    private static boolean allowsPatches(Config config) {
        int version = config.getInt(MAX_MANIFEST_VERSION);
        if (version < 1 || version > 3) {
            throw new ConfigException.BadValue(
                    config.getValue(MAX_MANIFEST_VERSION).origin(), MAX_MANIFEST_VERSION, "use 2 or 3");
        }
        return version == 3;
    }

    /** A snapshot must not wait for so much WAL that the Safekeepers reach their limit and commits wait. */
    private static long maxWalForSnapshot(Config config) {
        return Math.min(
                config.getBytes("spg99.pageserver.max-wal-for-snapshot"),
                config.getBytes("spg99.safekeeper.max-wal") / 4);
    }

    private static PageCache startPageService(NodeContext node, NodeResources.Storage storage, ObjectStore bucket)
            throws IOException {
        PageServices services = storage.pageServices();
        MeterRegistry meters = node.resources().meters();
        PageCache cache = new PageCache(
                bucket,
                node.settings().data().resolve("page-cache"),
                node.config().getBytes("spg99.pageserver.cache-size"),
                services.threads(),
                meters);
        CachedPageService service = new CachedPageService(cache, services.threads(), meters);
        services.setOwn(service);
        PageServer server = listen(node, services.member(), service);
        node.resources().add(server);
        node.spawn(
                PageServiceLocator.create(node.settings().member().host(), server.port()),
                "page-service",
                OnFailure.RESTART);
        return cache;
    }

    /** A port that is in use does not stop the node, because a file of an earlier release could not choose another. */
    private static PageServer listen(NodeContext node, TlsIdentity identity, CachedPageService service)
            throws IOException {
        MemberSettings member = node.settings().member();
        // Without TLS between members, all of them are on this machine, and no firewall needs a fixed port.
        int port = member.tls().isPresent() ? node.config().getInt(PORT) : 0;
        try {
            return PageServer.start(member.bind(), port, identity, service);
        } catch (BindException e) {
            PageServer server = PageServer.start(member.bind(), 0, identity, service);
            LOG.warn(
                    "port {} is in use, so the page service listens on port {}. Set {} to a free port that the"
                            + " firewall allows",
                    port,
                    server.port(),
                    PORT);
            return server;
        }
    }
}
