package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.cluster.pki.PlatformPki;
import io.spg99.compute.generation.ComputeGeneration;
import io.spg99.compute.generation.ComputeNode;
import io.spg99.compute.generation.GenerationHost;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.PlatformArchitecture;
import io.spg99.compute.replica.ReplicaHost;
import io.spg99.lifecycle.sibling.SiblingClient;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.postgres.PostgresBuilds;
import io.spg99.storage.thread.Blocking;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** PostgreSQL servers of Database actors that are on other nodes, in a process of its own. */
final class GenerationPart implements PartNode.Part {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationPart.class);

    private static final Duration REMOVE_LIMIT = Duration.ofSeconds(5);

    private final ExecutorService blocking = NodeThreads.forServers();

    /** Closed in this order. */
    private final List<AutoCloseable> resources = new ArrayList<>();

    private final ReceptionistPageservers pageservers = new ReceptionistPageservers();
    private final PostgresBuilds builds;
    private final PageServices pages;
    private final ComputeNode compute;

    private GenerationPart(GenerationNodeSettings settings) throws IOException {
        Config config = Membership.config(settings.member());
        if (ObjectStorage.isLocal(config) && !Files.isDirectory(settings.objects())) {
            throw new IOException("there is no object storage in " + settings.objects()
                    + ": set --objects DIR to the subdirectory 'objects' of the data directory of 'spg99 dev'");
        }
        Path postgres = settings.directory();
        OsUser user = OsUser.forPostgres();
        Path programs = postgres.resolve("binaries");
        builds = Computes.builds(config, () -> PostgresBinaries.unpack(programs), programs, user);
        resources.add(builds);
        Computes.requireConfinement(config, builds.standard());
        ObjectStore objects = ObjectStorage.open(config, settings.objects());
        BaseImages images = new BaseImages(builds, user, objects, postgres.resolve("images"));
        resources.add(images);
        if (objects instanceof AutoCloseable closeable) {
            resources.add(closeable);
        }
        PlatformPki pki = PlatformPki.open(settings.pki(), Clock.systemUTC());
        pages = new PageServices(config, pageservers, () -> pki.internal(TlsIdentity.MEMBER));
        resources.add(pages);
        // This process serves no metrics.
        MeterRegistry meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        compute = Computes.open(
                config,
                builds.standard(),
                user,
                objects,
                pages.source(objects, meters),
                images,
                new PlatformArchitecture(objects, config.getBoolean(PlatformArchitecture.SETTING)),
                postgres,
                settings.member(),
                pki,
                blocking,
                meters,
                resources);
        // What every start needs is local before it is said that this is ready.
        images.ensure();
    }

    static GenerationPart open(GenerationNodeSettings settings) throws IOException {
        return new GenerationPart(settings);
    }

    @Override
    public String name() {
        return "Generation node";
    }

    @Override
    public List<String> moreRoles() {
        builds.refresh();
        return DeclaredBuilds.roles(builds.names());
    }

    @Override
    public Behavior<?> begin() {
        return Behaviors.<GenerationHost.Begin>setup(context -> {
            Supervisor.of(context.getSystem()).spawn(pageservers.follow(), "pageserver-directory", OnFailure.RESTART);
            pages.follower()
                    .ifPresent(actor ->
                            Supervisor.of(context.getSystem()).spawn(actor, "page-services", OnFailure.RESTART));
            SourcePolicies.of(context.getSystem()).forEach(compute::allowSources);
            compute.reachSiblingsThrough(new SiblingClient(context.getSystem()));
            context.spawn(ReplicaHost.create(compute), "replica-host");
            return GenerationHost.create((spec, owner) -> ComputeGeneration.create(spec, compute, owner));
        });
    }

    @Override
    public void close() {
        // Generations whose actors were stopped are being removed.
        Blocking.shutDown(
                blocking,
                REMOVE_LIMIT,
                () -> LOG.warn("the cleanup of generations timed out, so processes or files may remain"));
        NodeResources.closeAll(resources);
    }
}
