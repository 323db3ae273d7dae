package io.spg99.control.node;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.database.OperationRows;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.group.GroupAdministration;
import io.spg99.control.group.GroupView;
import io.spg99.control.http.Responses;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the records of the drains of nodes and groups. The cluster does that work by itself, also while the catalog is
 * away. So a record is brought up to date when it is read, and before a request changes what it is about.
 */
public record DrainRecords(OperationRows rows, ClusterNodes nodes, GroupAdministration groups) {

    private static final Logger LOG = LoggerFactory.getLogger(DrainRecords.class);

    /** A node can be drained while the catalog is away. The drain then has no record. */
    private static final Duration CATALOG_LIMIT = Duration.ofSeconds(3);

    /** Another control node may need this long to hear that a node is drained. */
    private static final Duration GOSSIP_TIME = Duration.ofSeconds(30);

    private static final Set<String> WITHOUT_DATABASES = Set.of("drained", "stopped", "down");

    public CompletionStage<Void> refresh() {
        return refresh(Optional.empty());
    }

    /** @param changed the node that this control node has just changed */
    private CompletionStage<Void> refresh(Optional<String> changed) {
        return rows.runningOnPlatform()
                .thenCompose(running -> CompletableFuture.allOf(running.stream()
                        .map(drain -> now(drain, changed)
                                .thenCompose(now -> now.equals(drain)
                                        ? CompletableFuture.completedStage(Done.getInstance())
                                        : rows.advance(now))
                                .toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new)));
    }

    /** Runs before a request changes a node or a group, which may hide how its last drain has ended. It never fails. */
    CompletionStage<?> beforeChange() {
        return orNothing(refresh().thenApply(done -> Optional.empty()));
    }

    /** Returns the record of the drain that the request has begun or joined. It never fails. */
    public CompletionStage<Optional<String>> afterChange(String target, Optional<Kind> begun) {
        return orNothing(refresh(Optional.of(target))
                .thenCompose(done -> begun.isEmpty()
                        ? CompletableFuture.completedStage(Optional.empty())
                        : rows.begin(begun.get(), target).thenApply(Optional::of)));
    }

    static HttpResponse answer(StatusCode status, Object subject, Optional<String> operationId) {
        ObjectNode json = ApiJson.MAPPER.valueToTree(subject);
        operationId.ifPresent(id -> json.put(OperationLog.ID_FIELD, id));
        return OperationLog.withBegun(Responses.json(status, json), operationId);
    }

    private static CompletionStage<Optional<String>> orNothing(CompletionStage<Optional<String>> work) {
        return work.toCompletableFuture()
                .orTimeout(CATALOG_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    LOG.warn(
                            "cannot record a drain, which goes on without its record: reason={}",
                            Refused.cause(failure).toString());
                    return Optional.empty();
                });
    }

    private CompletionStage<LongOperation> now(LongOperation drain, Optional<String> changed) {
        String target = drain.target().orElse("");
        if (drain.kind() == Kind.NODE_DRAIN) {
            boolean certain = drain.target().equals(changed)
                    || drain.startedAt().plus(GOSSIP_TIME).isBefore(ClusterClock.now());
            return CompletableFuture.completedStage(nodes.all().stream()
                    .filter(node -> node.name().equals(target))
                    .findFirst()
                    .map(node -> node.drained() || certain ? ofNode(drain, node) : drain)
                    .orElseGet(() -> certain ? cancelled(drain, "the node was removed") : drain));
        }
        return groups.find(SafekeeperGroup.parse(target).orElseThrow())
                .thenApply(group -> group.map(found -> ofGroup(drain, found)).orElseGet(() -> succeeded(drain)));
    }

    private static LongOperation ofNode(LongOperation drain, ClusterNode node) {
        if (!node.drained()) {
            return cancelled(drain, "the node was undrained");
        }
        if (WITHOUT_DATABASES.contains(node.state())) {
            return drain.ended(
                    State.SUCCEEDED, Optional.empty(), Collections.max(List.of(node.since(), drain.startedAt())));
        }
        return left(drain, Objects.requireNonNullElse(node.databases(), 0), Optional.ofNullable(node.drainObstacle()));
    }

    private static LongOperation ofGroup(LongOperation drain, GroupView group) {
        if (group.state().equals("active")) {
            return cancelled(drain, "the group was undrained");
        }
        if (group.databases() == 0) {
            return succeeded(drain);
        }
        return group.state().equals("recovering") == (drain.kind() == Kind.GROUP_RECOVERY)
                ? left(drain, group.databases(), group.lastError())
                : cancelled(drain, "a later request has replaced it, and the group is " + group.state());
    }

    private static LongOperation left(LongOperation drain, long databases, Optional<String> obstacle) {
        return drain.withProgress(Optional.of(
                "databases left: " + databases + obstacle.map("; "::concat).orElse("")));
    }

    private static LongOperation succeeded(LongOperation drain) {
        return drain.ended(State.SUCCEEDED, Optional.empty(), ClusterClock.now());
    }

    private static LongOperation cancelled(LongOperation drain, String why) {
        return drain.ended(State.CANCELLED, Optional.of(why), ClusterClock.now());
    }
}
