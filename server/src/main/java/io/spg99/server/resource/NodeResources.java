package io.spg99.server.resource;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.base.input.UserError;
import io.spg99.base.thread.Blocking;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.disk.DiskShares;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.ImageBuildException;
import io.spg99.compute.image.PlatformArchitecture;
import io.spg99.compute.limit.LimitCounters;
import io.spg99.compute.server.CommitLatency;
import io.spg99.compute.server.ComputeNode;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.operations.health.RequestOutcomes;
import io.spg99.operations.pki.Identities;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.system.SystemTimeline;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.CheckedStore;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The resources that a node's roles share and that need no cluster: threads, metrics, object storage and PostgreSQL's
 * files. They are opened while the ActorSystem starts, so that a PostgreSQL server is already waiting when the first
 * database needs one.
 */
public final class NodeResources implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeResources.class);

    /**
     * The storage that the computes and the Pageserver of one node share.
     *
     * @param compute is present if the node has the role compute or generation
     */
    public record Storage(
            PostgresBuilds builds,
            OsUser user,
            CheckedStore objects,
            BaseImages images,
            PageServices pageServices,
            Optional<ComputeNode> compute) {

        /** The standard build. */
        public PostgresBinaries binaries() {
            return builds.standard();
        }
    }

    private final PrometheusMeterRegistry meters = new NodeMeters();
    private final NodeThreads threads = new NodeThreads();
    private final RequestOutcomes requests = new RequestOutcomes();
    private final DatabaseProblems databaseProblems = new DatabaseProblems();
    private final ReceptionistPageservers pageservers = new ReceptionistPageservers();

    /** {@link #close} closes these in this order. */
    private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();

    private final CompletableFuture<Storage> storage;

    private final CompletableFuture<String> obstacle = new CompletableFuture<>();

    /**
     * Opens the storage in the background. Only a node that runs PostgreSQL has storage.
     */
    public NodeResources(NodeSettings settings, Config config, Identities pki, Optional<NodePostgres> postgres)
            throws IOException {
        if (settings.has(NodeRole.COMPUTE) || settings.has(NodeRole.PAGESERVER) || settings.has(NodeRole.GENERATION)) {
            PageServices pages = new PageServices(config, pageservers, () -> pki.internal(TlsIdentity.MEMBER));
            resources.add(pages);
            storage = Blocking.run(threads.common(), () -> open(settings, config, postgres.orElseThrow(), pages, pki));
        } else {
            storage = CompletableFuture.failedFuture(new IllegalStateException(
                    "this node has no storage: roles=" + settings.member().roles()));
        }
    }

    private Storage open(
            NodeSettings settings, Config config, NodePostgres postgres, PageServices pages, Identities pki)
            throws IOException {
        OsUser user = postgres.user();
        PostgresBuilds builds = ComputeSetup.builds(
                config, postgres.binaries()::join, settings.postgres().resolve("binaries"), user);
        resources.add(builds);
        builds.watch();
        int abi = ComputeSetup.requireConfinement(config, builds.standard());
        Gauge.builder("spg99.confinement.landlock.abi", () -> abi)
                .description(
                        "The Landlock ABI that confines this node's PostgreSQL servers; 0 if they are not confined")
                .register(meters);
        CheckedStore objects = ObjectStorage.open(config, settings.objects(), meters, requests);
        resources.add(objects);
        prepareEncryption(config);
        if (!settings.isGuest()) {
            requireCurrentRecovery(settings, config, objects);
        }
        PlatformArchitecture architecture =
                new PlatformArchitecture(objects, config.getBoolean(PlatformArchitecture.SETTING));
        requireSameArchitecture(architecture);
        BaseImages images =
                new BaseImages(builds, user, objects, settings.postgres().resolve("images"));
        if (!settings.has(NodeRole.COMPUTE) && !settings.has(NodeRole.GENERATION)) {
            return new Storage(builds, user, objects, images, pages, Optional.empty());
        }
        // The base image is built while the rest starts, so that the first database does not wait for it.
        CompletableFuture<String> image = CompletableFuture.supplyAsync(() -> ensureImage(images), threads.servers());
        if (settings.has(NodeRole.COMPUTE)) {
            CommitLatency.measure(ComputeSetup.runDirectory(settings.postgres()), user, meters);
            LimitCounters.measure(ComputeSetup.runDirectory(settings.postgres()), user, meters);
        }
        ComputeNode node = ComputeSetup.open(
                config,
                builds.standard(),
                user,
                objects,
                pages.source(objects, meters),
                images,
                architecture,
                settings.postgres(),
                settings.member(),
                pki,
                threads.servers(),
                meters,
                resources);
        if (settings.has(NodeRole.GENERATION)) {
            // No Database actor stops this node's servers in order, so their removal begins when the actors end.
            resources.addFirst(threads::awaitServers);
            // The node takes over writers as soon as it has joined, so the image must be local by then.
            image.join();
            return new Storage(builds, user, objects, images, pages, Optional.of(node));
        }
        // Only dev is sure to have its objects on this machine. Other storage may be down only for a while.
        boolean storageIsOwn = settings.member().tls().isEmpty()
                && ObjectStorage.bucket(config).isEmpty();
        image.whenComplete((key, failure) -> {
            if (failure == null) {
                node.tryServer(key).whenComplete((started, refusal) -> onTrial(refusal));
            } else if (storageIsOwn
                    || failure.getCause() instanceof ImageBuildException
                    || failure.getCause() instanceof LinkageError) {
                obstacle.complete("cannot prepare the base image of PostgreSQL: " + failure.getCause());
            }
        });
        return new Storage(builds, user, objects, images, pages, Optional.of(node));
    }

    /** A server that was only slow may start the next time. */
    private void onTrial(@Nullable Throwable failure) {
        if (failure != null && failure.getCause() instanceof IOException cause) {
            LOG.warn("cannot prepare a spare server: {}", cause.getMessage());
            if (!(cause.getCause() instanceof TimeoutException)) {
                obstacle.complete("PostgreSQL does not start on this machine: " + cause.getMessage());
            }
        }
    }

    /** Completes with the reason if this node cannot run a database, however long it waits. */
    public CompletableFuture<String> obstacle() {
        return obstacle;
    }

    /** The file is read here, because a start does not wait for object storage. */
    private static void prepareEncryption(Config config) {
        ObjectStorage.keys(config).ifPresent(file -> {
            try {
                file.keys();
            } catch (BucketKeyException e) {
                throw new UserError(e.reason() + ": " + e.fix());
            }
            Thread.ofPlatform().daemon().name("cipher-warm-up").start(EncryptedStore::warmUp);
        });
    }

    /** A node may start while object storage is away. The system database repeats this check before it starts. */
    private static void requireCurrentRecovery(NodeSettings settings, Config config, ObjectStore objects) {
        try {
            new SystemTimeline(
                            objects,
                            settings.secrets().systemTimeline(),
                            settings.member().recovery())
                    .configuredBy(config)
                    .mismatch()
                    .ifPresent(why -> {
                        throw new UserError(why);
                    });
        } catch (BucketKeyException e) {
            throw new UserError("cannot use object storage, because %s: %s".formatted(e.reason(), e.fix()));
        } catch (IOException e) {
            LOG.info("cannot read the number of the platform's latest recovery: {}", e.getMessage());
        }
    }

    /** A node may start while object storage is away, so the start of a server repeats this check. */
    private static void requireSameArchitecture(PlatformArchitecture architecture) {
        try {
            architecture.mismatch().ifPresent(why -> {
                throw new UserError(why);
            });
        } catch (IOException e) {
            LOG.info("cannot read the CPU architecture of the platform's databases: {}", e.getMessage());
        }
    }

    private static String ensureImage(BaseImages images) {
        try {
            return images.ensure();
        } catch (IOException e) {
            // The next caller that needs the image tries again, and reports the failure to its own caller.
            LOG.warn("cannot create the base image: {}", e.getMessage());
            throw new CompletionException(e);
        }
    }

    /**
     * Waits until the storage is open.
     *
     * @throws CompletionException if it cannot be opened
     */
    public Storage storage() {
        return storage.join();
    }

    /** Returns empty while the storage is not open, and on a node that has none. Does not block. */
    public Optional<PostgresBuilds> builds() {
        return storage.state() == Future.State.SUCCESS
                ? Optional.of(storage.resultNow().builds())
                : Optional.empty();
    }

    /** Returns empty while the storage is not open, and on a node that has none. Does not block. */
    public Optional<CheckedStore> objects() {
        return storage.state() == Future.State.SUCCESS
                ? Optional.of(storage.resultNow().objects())
                : Optional.empty();
    }

    /** Returns the database that takes most of the disk of this node's servers. Does not block. */
    public Optional<DiskShares.Largest> largestOnDisk() {
        return storage.state() == Future.State.SUCCESS
                ? storage.resultNow()
                        .compute()
                        .flatMap(compute -> compute.disk().largest())
                : Optional.empty();
    }

    public PrometheusMeterRegistry meters() {
        return meters;
    }

    /** How the requests to the bucket have ended. */
    public RequestOutcomes requests() {
        return requests;
    }

    public DatabaseProblems databaseProblems() {
        return databaseProblems;
    }

    /** Returns the directory of Pageservers, which is empty until {@code StorageDiscovery} has started. */
    public ReceptionistPageservers pageservers() {
        return pageservers;
    }

    /** See {@link NodeThreads#common}. */
    public ExecutorService blocking() {
        return threads.common();
    }

    /** See {@link NodeThreads#of}. */
    public ExecutorService blocking(NodeRole role) {
        return threads.of(role);
    }

    /** Registers a resource, which is closed after those that were registered before it. */
    public void add(AutoCloseable resource) {
        resources.add(resource);
    }

    /** Waits for storage that is still being opened, so that it is closed too. */
    @Override
    public void close() {
        storage.handle((made, failure) -> made).join();
        threads.close();
        closeAll();
        meters.close();
    }

    private void closeAll() {
        for (AutoCloseable resource : resources) {
            try {
                resource.close();
            } catch (Exception e) {
                LOG.warn("cannot close a resource: {}", resource, e);
            }
        }
    }
}
