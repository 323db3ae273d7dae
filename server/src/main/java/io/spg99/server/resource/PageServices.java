package io.spg99.server.resource;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.snapshot.pages.PageClient;
import io.spg99.snapshot.pages.PageService;
import io.spg99.snapshot.pages.PageSource;
import io.spg99.snapshot.pages.RemotePageSource;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.pageserver.PageServiceLocator;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/** The page services that this node's computes can use: its own, and one client for each on another node. */
public final class PageServices implements AutoCloseable {

    private static final String ENABLED = "spg99.compute.page-service";

    private final boolean enabled;
    private final boolean localStorage;
    private final Optional<TlsIdentity> member;
    private final ReceptionistPageservers pageservers;
    private final Map<ActorRef<PageServiceLocator.Locate>, PageClient> clients = new ConcurrentHashMap<>();
    private volatile Optional<PageService> own = Optional.empty();

    /** Each user of these threads limits its own number of tasks. Idle threads end by themselves. */
    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("pages").daemon().factory());

    @FunctionalInterface
    interface MemberIdentity {
        TlsIdentity get() throws IOException;
    }

    /**
     * @param pageservers the node's directory, which the caller keeps up to date
     * @param member is not called if object storage is a directory, so that dev need not issue this certificate
     */
    PageServices(Config config, ReceptionistPageservers pageservers, MemberIdentity member) throws IOException {
        this.pageservers = pageservers;
        this.localStorage = ObjectStorage.isLocal(config);
        this.enabled = !localStorage && config.getBoolean(ENABLED);
        this.member = localStorage ? Optional.empty() : Optional.of(member.get());
    }

    /**
     * Returns the source for this node's computes. A local directory is read directly, because a cache would be no
     * faster.
     */
    PageSource source(ObjectStore objects, MeterRegistry meters) {
        PageSource source =
                localStorage ? PageSource.local(objects) : new RemotePageSource(objects, this::of, threads, meters);
        return new WatchedPageSource(source, objects, pageservers);
    }

    /** Returns the actor that finds the services, if this node uses any. Until it runs, computes read the bucket. */
    public Optional<Behavior<?>> follower() {
        return enabled ? Optional.of(PageServiceFollower.create(this)) : Optional.empty();
    }

    /** Runs blocking tasks without a queue. */
    public Executor threads() {
        return threads;
    }

    public TlsIdentity member() {
        return member.orElseThrow();
    }

    /** Sets the service of this node's Pageserver, which is called without a socket. */
    public void setOwn(PageService service) {
        own = Optional.of(service);
    }

    private Optional<PageService> of(TimelineId timeline) {
        return pageservers
                .of(timeline)
                .filter(pageserver -> enabled)
                .map(pageserver -> pageserver.path().address())
                .flatMap(this::at);
    }

    private Optional<PageService> at(Address node) {
        return node.hasLocalScope()
                ? own
                : clients.entrySet().stream()
                        .filter(client -> client.getKey().path().address().equals(node))
                        .<PageService>map(Map.Entry::getValue)
                        .findAny();
    }

    boolean knows(ActorRef<PageServiceLocator.Locate> locator) {
        return clients.containsKey(locator);
    }

    void add(PageServiceLocator.Located service) {
        PageClient client =
                new PageClient(service.host(), service.port(), member(), PageClient.Limits.DEFAULT, threads);
        if (clients.putIfAbsent(service.locator(), client) == null) {
            client.connectEarly();
        }
    }

    void keepOnly(Set<ActorRef<PageServiceLocator.Locate>> reachable) {
        clients.forEach((locator, client) -> {
            if (!reachable.contains(locator)) {
                clients.remove(locator);
                client.close();
            }
        });
    }

    @Override
    public void close() {
        keepOnly(Set.of());
    }
}
