package io.spg99.control.erasure;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseFamily;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.ErasureRows;
import io.spg99.control.cluster.UnknownTimelines;
import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.settings.Plural;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges a database with all that descend from it. The record in the catalog decides the erasure, and the Reconciler
 * completes it if this node cannot.
 *
 * @param bucket empty if the platform has no object storage
 */
public record Erasures(ErasureRows rows, Databases databases, Optional<UnknownTimelines> bucket, Remnants remnants) {

    static final String COUNT = "count";

    private static final Logger LOG = LoggerFactory.getLogger(Erasures.class);

    CompletionStage<Receipt> show(Caller caller, DatabaseTarget target) {
        return find(caller, target).thenCompose(this::receipt);
    }

    /** @param count how many databases the caller expects */
    CompletionStage<Receipt> begin(Caller caller, DatabaseTarget target, int count, boolean force) {
        return find(caller, target)
                .thenCompose(seen -> {
                    require(seen, count);
                    List<DatabaseRow> checked = force ? List.of() : seen.untouched();
                    return all(checked, this::requireUnused)
                            .thenCompose(_ -> rows.begin(seen.root(), family -> require(family, count)));
                })
                .thenCompose(family -> caller.audit().deletes(family.ids()).thenApply(_ -> family))
                .thenCompose(family -> {
                    family.rows().forEach(this::purge);
                    return receipt(family);
                });
    }

    private CompletionStage<DatabaseFamily> find(Caller caller, DatabaseTarget target) {
        CallerRights.require(caller, DatabaseUse.ERASE);
        CallerRights.requireGlobal(caller, "only a global API key can erase a database, or read the receipt");
        return rows.find(target.tenant(), target.database()).thenApply(found -> {
            DatabaseFamily family = found.orElseThrow(() -> Refused.noDatabase(target.database()));
            DatabaseFamily.Member root = family.root();
            caller.audit().concerns(root.tenantId(), root.tenant(), Optional.of(root.name()));
            return family;
        });
    }

    private static void require(DatabaseFamily family, int count) {
        family.rows().forEach(row -> CallerRights.requireUnprotected(row.shown(), DatabaseUse.DELETE));
        int actual = family.counted().size();
        if (actual != count) {
            throw Refused.conflict("nothing was purged, because the erasure has %s, and not %d: list them again"
                    .formatted(Plural.of(actual, "database"), count));
        }
    }

    /** Asks before the first purge, because a refusal by one actor would leave the erasure half done. */
    private CompletionStage<?> requireUnused(DatabaseRow row) {
        boolean asleep = row.state().equals(Lifecycle.STOPPED.word())
                && row.shown().readers().subscriptions().isEmpty();
        if (row.hidden() || asleep) {
            return completedStage(true);
        }
        return databases.describe(row.id()).thenAccept(reply -> {
            if (reply instanceof DatabaseReply.Described described) {
                requireUnused(described.view());
            }
        });
    }

    private static void requireUnused(DatabaseView view) {
        boolean subscribes = !view.readers().subscriptions().isEmpty();
        if (subscribes || view.activeConnections() > 0) {
            String obstacle = subscribes
                    ? "a subscription, whose slot would stay at its source: run DROP SUBSCRIPTION"
                    : "active connections: close them";
            throw Refused.conflict("nothing was purged, because \"%s\" has %s, or erase with force=true"
                            .formatted(view.name(), obstacle))
                    .mentioning("force=true");
        }
    }

    private static CompletionStage<Void> all(List<DatabaseRow> rows, Function<DatabaseRow, CompletionStage<?>> step) {
        return CompletableFuture.allOf(
                rows.stream().map(row -> step.apply(row).toCompletableFuture()).toArray(CompletableFuture<?>[]::new));
    }

    private void purge(DatabaseRow row) {
        var _ = databases.purge(row.id(), true).whenComplete((_, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "cannot start the purge of an erased database, will retry: database={} reason={}",
                        row.id(),
                        failure.getMessage());
            }
        });
    }

    /** The bucket is asked only at the end, because a parent's blocks stay until its last branch is purged. */
    private CompletionStage<Receipt> receipt(DatabaseFamily family) {
        List<TimelineId> timelines = family.members().stream()
                .flatMap(member -> member.timelines().stream())
                .toList();
        CompletionStage<Leftovers> left = family.rows().isEmpty() && bucket.isPresent()
                ? bucket.get().leftOf(timelines)
                : completedStage(Leftovers.NONE);
        return left.thenApply(found -> Receipt.of(family, found, remnants));
    }
}
