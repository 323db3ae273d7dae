package io.spg99.server.health;

import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.control.cluster.ClusterFigures;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.Health;
import io.spg99.control.group.GroupWatch;
import io.spg99.control.integrity.Scrubber;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.operations.health.ActorFaults;
import io.spg99.operations.health.CertificateExpiry;
import io.spg99.operations.health.ClusterHealth;
import io.spg99.operations.health.ClusterView;
import io.spg99.operations.health.DatabaseFaults;
import io.spg99.operations.health.Disks;
import io.spg99.operations.health.Fault;
import io.spg99.operations.health.HealthCollector;
import io.spg99.operations.health.HealthReporter;
import io.spg99.operations.health.HealthSettings;
import io.spg99.operations.health.ObjectStorageWatch;
import io.spg99.operations.health.ProblemHistory;
import io.spg99.operations.health.SelfCheck;
import io.spg99.operations.health.StartFileWatch;
import io.spg99.operations.health.StorageProbes;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.server.compute.Drain;
import io.spg99.server.member.OversizedMessages;
import io.spg99.server.registry.NodeList;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.resource.NodeResources;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.ObjectStorageMetrics;
import io.spg99.server.settings.RoleCertificates;
import io.spg99.server.storage.NodeQuestions;
import io.spg99.server.storage.SafekeeperGroups;
import io.spg99.server.storage.SafekeeperRole;
import io.spg99.server.storage.StorageDiscovery;
import io.spg99.server.system.SystemDatabase;
import io.spg99.storage.object.S3Settings;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the checks of {@code operations.health} to this node, and keeps their results for {@link NodeHealth}. */
final class HealthChecks {

    private static final Logger LOG = LoggerFactory.getLogger(HealthChecks.class);

    private final NodeContext node;
    private final NodeSettings settings;
    private final StorageDiscovery discovery;
    private final SafekeeperRole safekeepers;
    private final SafekeeperGroups groups;
    private final Drain drain;
    private final CompletableFuture<?> storageOpen = new CompletableFuture<>();
    private final ActorFaults actors;

    /** Present on a control node. */
    private final Optional<ClusterHealth> cluster;

    /** The node's own problems; a control node has them in {@link #cluster} instead. */
    private volatile ProblemHistory own = ProblemHistory.EMPTY;

    private volatile Optional<String> unfit = Optional.empty();
    private volatile List<Fault> lastFaults = List.of();
    private volatile boolean started;
    private volatile boolean hangs;
    private volatile boolean canWriteWal = true;

    /** The Safekeepers that are far behind a database of this node. */
    private volatile Set<String> behind = Set.of();

    HealthChecks(NodeContext node, StorageDiscovery discovery, SafekeeperRole safekeepers, Drain drain) {
        this.node = node;
        this.settings = node.settings();
        this.discovery = discovery;
        this.safekeepers = safekeepers;
        this.groups = new SafekeeperGroups(discovery);
        this.drain = drain;
        this.actors = new ActorFaults(settings.name(), Supervisor.of(node.system()));
        this.cluster = settings.has(NodeRole.CONTROL)
                ? Optional.of(new ClusterHealth(
                        node.resources().meters(), node.config().getDuration("spg99.health.backup-copy-age")))
                : Optional.empty();
    }

    /** The checks run until the ActorSystem has ended. */
    void start(ClusterNodes nodes) throws IOException {
        HealthSettings limits = HealthSettings.from(node.config());
        cluster.ifPresent(result -> result.onStarting(ClusterClock.now()));
        cluster.ifPresent(result -> node.spawn(
                HealthCollector.create(new HealthCollector.Ports(
                        () -> view(nodes), result, limits.safekeeperLagBytes(), ClusterClock.CLOCK)),
                "health-collector",
                OnFailure.RESTART));
        SelfCheck.Subject subject = subject(limits);
        StartFileWatch files =
                new StartFileWatch(settings.name(), new NeededFiles(settings, node.config()).all(certificateNames()));
        SelfCheck check = new SelfCheck(
                subject,
                limits,
                node.resources().meters(),
                () -> noticedFaults(files),
                node.resources()::largestOnDisk);
        cluster.ifPresent(result -> check.noteSavedKeys(result::savedBucketKeys));
        ActorRef<HealthReporter.Message> reporter = node.spawn(
                HealthReporter.create(check::othersUseObjectStorage, () -> !started, sources()),
                "health-reporter",
                OnFailure.RESTART);
        reporter.tell(new HealthReporter.Started(subject.name(), subject.member()));
        check.start(
                result -> {
                    reporter.tell(new HealthReporter.Examined(result.report()));
                    behind = result.report().lag().safekeeperBytes().entrySet().stream()
                            .filter(lag -> lag.getValue() > limits.safekeeperLagBytes())
                            .map(Map.Entry::getKey)
                            .collect(toSet());
                    onExamined(result);
                },
                this::onHanging);
        node.system().getWhenTerminated().whenComplete((done, failure) -> check.close());
        var _ = storageOpen.thenRun(() -> NodeQuestions.offer(node.system(), reporter));
    }

    /** The control nodes can ask this node for its storage figures and builds from now on. */
    void onStorageOpen() {
        storageOpen.complete(null);
    }

    private HealthReporter.Sources sources() {
        NodeResources resources = node.resources();
        return new HealthReporter.Sources(
                settings.name(),
                settings.has(NodeRole.PAGESERVER),
                resources.meters(),
                () -> resources.storage().builds(),
                resources.blocking());
    }

    private List<Fault> noticedFaults(StartFileWatch files) {
        boolean lacksSafekeeper = groups.reachable().size() < groups.all().size() * SafekeeperId.ALL.size();
        List<Fault> faults = new ArrayList<>(OversizedMessages.of(node.system()).faults(settings.name()));
        faults.addAll(new DatabaseFaults(
                        settings.name(), SystemDatabase.ID, node.resources().databaseProblems())
                .find(lacksSafekeeper));
        // Release 0.6.0 cannot read a report with an unknown kind.
        boolean newKinds =
                NodeList.membersWithout(node.system(), StoredFormat.V18).isEmpty();
        faults.addAll(actors.find(newKinds ? Health.Kind.ACTOR : Health.Kind.MESSAGE, ClusterClock.now()));
        // The start creates some of the files.
        if (started) {
            faults.addAll(files.faults(newKinds ? Health.Kind.NODE_FILE : Health.Kind.DISK));
        }
        return faults;
    }

    private void onExamined(SelfCheck.Result result) {
        hangs = false;
        canWriteWal = result.report().canWriteWal();
        lastFaults = result.report().allFaults();
        update(lastFaults, result.unfit());
    }

    private void onHanging(Fault fault) {
        hangs = true;
        update(Stream.concat(lastFaults.stream(), Stream.of(fault)).toList(), Optional.of("its health check hangs"));
    }

    /** It logs last and without the lock, because the log may be on the disk that hangs. */
    private void update(List<Fault> faults, Optional<String> whyUnfit) {
        ProblemHistory before;
        ProblemHistory next;
        boolean fitnessChanged;
        synchronized (this) {
            before = own;
            next = cluster.isEmpty() ? before.next(faults, ClusterClock.now()) : before;
            own = next;
            fitnessChanged = settings.has(NodeRole.COMPUTE) && !whyUnfit.equals(unfit);
            if (fitnessChanged) {
                unfit = whyUnfit;
                drain.set(Drain.Reason.UNFIT, whyUnfit.isPresent());
            }
        }
        next.logChanges(before, LOG);
        if (fitnessChanged) {
            whyUnfit.ifPresentOrElse(
                    why -> LOG.warn("this node takes no new databases, because {}", why),
                    () -> LOG.info("this node can run databases again"));
        }
    }

    boolean canWriteWal() {
        return canWriteWal;
    }

    /** Returns true if this node's self-check hangs. */
    boolean hangs() {
        return hangs;
    }

    /** Whether the actor of the system database reports that it cannot commit. */
    boolean systemCommitsWait() {
        return problems().stream()
                .anyMatch(problem -> problem.kind() == Health.Kind.CATALOG
                        && DatabaseProblems.Cause.COMMITS_WAIT.word().equals(problem.cause()));
    }

    /** A control node knows the problems of the whole cluster, and any other node only its own. */
    List<Health.Problem> problems() {
        return cluster.map(ClusterHealth::problems).map(actors::addedTo).orElseGet(() -> own.problems());
    }

    void onStarted() {
        started = true;
        cluster.ifPresent(ClusterHealth::onStarted);
    }

    void onWideGrants(List<String> names) {
        cluster.ifPresent(health -> health.onWideGrants(names));
    }

    void onUsedBuilds(Set<String> builds) {
        cluster.ifPresent(health -> health.onUsedBuilds(builds));
    }

    void onScrubbed(Scrubber.Status status) {
        cluster.ifPresent(health -> health.damage().publish(status));
    }

    void onStalls(List<Fault> stalls) {
        cluster.ifPresent(health -> health.onStalls(stalls));
    }

    void onCatalogPinged(boolean answered) {
        cluster.ifPresent(health -> health.onCatalogPinged(answered));
    }

    void onStalledImports(List<String> databaseIds) {
        cluster.ifPresent(health -> health.onStalledImports(databaseIds));
    }

    /** Returns the names of the Safekeepers that this node knows to lack WAL, on whichever nodes they run. */
    Set<String> laggingSafekeepers() {
        Set<String> names = new TreeSet<>(behind);
        names.addAll(safekeepers.failing());
        safekeepers.catchingUp().forEach(id -> names.add(safekeepers.group().qualify(id.value())));
        return names;
    }

    GroupWatch groups() {
        return groups;
    }

    ClusterFigures figures() {
        return cluster.map(ClusterHealth::figures).orElse(ClusterFigures.NONE);
    }

    /** Why this compute node cannot run databases; empty if it can. */
    Optional<String> unfit() {
        return unfit;
    }

    private SelfCheck.Subject subject(HealthSettings limits) throws IOException {
        return new SelfCheck.Subject(
                settings.name(),
                Cluster.get(node.system()).selfMember().uniqueAddress().longUid(),
                new Disks(settings.data(), settings.postgres()),
                certificates(),
                objectStorage(limits),
                safekeepers.names(),
                safekeepers::failing,
                drain::databases,
                node.resources()::builds);
    }

    private boolean servesClients() {
        return settings.has(NodeRole.GATEWAY) || settings.has(NodeRole.CONTROL);
    }

    private Set<String> certificateNames() {
        Set<String> names =
                new TreeSet<>(RoleCertificates.names(settings.member().roles()));
        if (servesClients()) {
            names.add(PlatformPki.GATEWAY_SERVER);
        }
        return names;
    }

    private CertificateExpiry certificates() {
        return new CertificateExpiry(
                Objects.requireNonNull(node.pki().caCertificate().getParent()),
                certificateNames(),
                servesClients() ? Optional.of(node.config()) : Optional.empty());
    }

    private Optional<ObjectStorageWatch> objectStorage(HealthSettings limits) throws IOException {
        if (!settings.has(NodeRole.COMPUTE) && !settings.has(NodeRole.PAGESERVER)) {
            return Optional.empty();
        }
        NodeResources resources = node.resources();
        Optional<S3Settings> bucket = ObjectStorage.bucket(node.config());
        ObjectStorageWatch.Probe probe = bucket.isPresent()
                ? StorageProbes.bucket(bucket.get(), new ObjectStorageMetrics(resources.meters()))
                : StorageProbes.directory(settings.objects(), resources::storage);
        // A local directory is checked each time, because that costs nothing.
        Duration interval = bucket.isPresent() ? limits.probeInterval() : Duration.ZERO;
        return Optional.of(
                new ObjectStorageWatch(resources.requests(), probe, interval, System::nanoTime, resources::objects));
    }

    private ClusterView view(ClusterNodes nodes) {
        return new ClusterView(
                nodes.all(),
                StreamSupport.stream(
                                Cluster.get(node.system()).state().getMembers().spliterator(), false)
                        .map(member -> member.uniqueAddress().longUid())
                        .collect(toSet()),
                groups.reachable().entrySet().stream()
                        .collect(toMap(Map.Entry::getKey, entry -> address(entry.getValue()))),
                discovery.storeReports(),
                discovery.pageservers().all().stream().map(this::address).collect(toSet()),
                discovery.pageservers().refused().stream().map(this::address).collect(toSet()),
                groups.all());
    }

    /** The reference to a local actor has no host. */
    private String address(ActorRef<?> actor) {
        Address address = actor.path().address().hasLocalScope()
                ? node.system().address()
                : actor.path().address();
        return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
    }
}
