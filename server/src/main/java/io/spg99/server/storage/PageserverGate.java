package io.spg99.server.storage;

import io.spg99.catalog.schema.StoredFormat;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverDirectory;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps timelines away from a Pageserver that lacks a {@link StoredFormat}, once a feature of that format has been
 * used. A node with only storage roles never reads the catalog, so it cannot refuse to start. Such a Pageserver may
 * ignore pins or the holds of readers, but it deletes only in timelines for which it got an {@code Advance}.
 * Thread-safe, and never blocks.
 *
 * <p>The catalog records a format before its first use. It is read once for each older Pageserver, when that one's node
 * is up. All members know the node by then, so none begins to use the format until the node has left, and the answer
 * stays valid. A Pageserver that restarts is another actor, and is checked again.
 *
 * <p>Refusing every older Pageserver would be simpler, but would stop all snapshots when the compute nodes are upgraded
 * first.
 */
public final class PageserverGate implements PageserverDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(PageserverGate.class);

    /**
     * What the cluster says about the node of a Pageserver.
     *
     * @param settled false while the node is joining or leaving, when nothing can be concluded
     * @param lacks the oldest format that its release does not know; all members know of that if it is settled
     */
    record Host(boolean settled, Optional<StoredFormat> lacks) {

        static final Host CURRENT = new Host(true, Optional.empty());
        static final Host UNSETTLED = new Host(false, Optional.empty());

        static Host of(Set<String> roles, MemberStatus status) {
            Optional<StoredFormat> lacks = StoredFormat.firstMissing(roles);
            if (lacks.isPresent()) {
                return status.equals(MemberStatus.up()) ? new Host(true, lacks) : UNSETTLED;
            }
            // An earlier release may already run at the address of a member that is about to be removed.
            return status.equals(MemberStatus.down()) || status.equals(MemberStatus.exiting()) ? UNSETTLED : CURRENT;
        }

        static Host in(Cluster cluster, Address address) {
            return address.hasLocalScope()
                    ? CURRENT
                    : StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                            .filter(member -> member.address().equals(address))
                            .findFirst()
                            .map(member -> of(member.getRoles(), member.status()))
                            .orElse(UNSETTLED);
        }
    }

    private enum Verdict {
        ALLOWED,
        REFUSED,
        /** The Pageserver gets no work yet. The Database actors repeat their reports. */
        PENDING,
        /** The catalog did not answer, and is asked again at the next use. */
        FAILED
    }

    private final ReceptionistPageservers listed;
    private final Function<ActorRef<PageserverCommand>, Host> hosts;

    /** Has an entry for each older Pageserver about which the catalog was asked. */
    private final Map<ActorRef<PageserverCommand>, CompletableFuture<Verdict>> verdicts = new ConcurrentHashMap<>();

    /** Empty until the catalog is open. */
    private volatile Optional<Function<StoredFormat, CompletionStage<Boolean>>> refuses = Optional.empty();

    PageserverGate(ReceptionistPageservers listed, Function<ActorRef<PageserverCommand>, Host> hosts) {
        this.listed = listed;
        this.hosts = hosts;
    }

    /**
     * No older Pageserver gets work before this call.
     *
     * @param refuses asks the catalog whether programs without a format are refused
     */
    public void onCatalogOpen(Function<StoredFormat, CompletionStage<Boolean>> refuses) {
        this.refuses = Optional.of(refuses);
    }

    @Override
    public Optional<ActorRef<PageserverCommand>> of(TimelineId timeline) {
        forgetUnlisted();
        return listed.of(timeline, pageserver -> verdict(pageserver) == Verdict.ALLOWED);
    }

    @Override
    public boolean mayWork(Address node) {
        return node.hasLocalScope()
                || all().stream()
                        .anyMatch(pageserver ->
                                pageserver.path().address().equals(node) && verdict(pageserver) == Verdict.ALLOWED);
    }

    /** Includes the refused ones, because {@code Forget} only ends work. */
    public List<ActorRef<PageserverCommand>> all() {
        return listed.all();
    }

    /** Returns the reachable Pageservers that get no work until they are upgraded. */
    public List<ActorRef<PageserverCommand>> refused() {
        forgetUnlisted();
        return all().stream()
                .filter(pageserver -> verdict(pageserver) == Verdict.REFUSED)
                .toList();
    }

    private void forgetUnlisted() {
        if (!verdicts.isEmpty()) {
            verdicts.keySet().retainAll(all());
        }
    }

    private Verdict verdict(ActorRef<PageserverCommand> pageserver) {
        Host host = hosts.apply(pageserver);
        if (host.lacks().isEmpty()) {
            return host.settled() ? Verdict.ALLOWED : Verdict.PENDING;
        }
        StoredFormat lacks = host.lacks().get();
        return verdicts.compute(pageserver, (older, known) -> keepOrAsk(older, lacks, known))
                .getNow(Verdict.PENDING);
    }

    private CompletableFuture<Verdict> keepOrAsk(
            ActorRef<PageserverCommand> older, StoredFormat lacks, @Nullable CompletableFuture<Verdict> known) {
        if (known != null && known.getNow(Verdict.PENDING) != Verdict.FAILED) {
            return known;
        }
        return refuses.map(catalog -> catalog.apply(lacks)
                        .thenApply(refused -> decide(older, refused))
                        .exceptionally(failure -> {
                            LOG.debug("cannot check an older Pageserver: {}", failure.toString());
                            return Verdict.FAILED;
                        })
                        .toCompletableFuture())
                .orElseGet(() -> CompletableFuture.completedFuture(Verdict.FAILED));
    }

    private static Verdict decide(ActorRef<PageserverCommand> older, boolean refused) {
        if (!refused) {
            return Verdict.ALLOWED;
        }
        LOG.warn(
                "the Pageserver at {} gets no work, because its older version does not know features that the platform"
                        + " uses, and could delete data that they need: upgrade that node",
                older.path().address().hostPort());
        return Verdict.REFUSED;
    }
}
