package io.spg99.lifecycle.database.status;

import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.Upgraded;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.OperationReport;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Reads a database's long operations from its persisted state. An operation has the ID of the timeline or database that
 * it makes, so every incarnation of the actor gives it the same one.
 */
final class StateOperations {

    private static final String SEALING = "making the new timeline";
    private static final String CREATING = "creating the timeline on the Safekeepers";

    private StateOperations() {}

    static List<LongOperation> running(Existing database, DatabaseServices services) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return List.of();
        }
        Stream<LongOperation> points = database.timelines().points().stream()
                .filter(point -> point.kept().isEmpty())
                .map(point -> ofPoint(database.spec(), point));
        return Stream.of(
                        ofTimeline(database, services).stream(),
                        handoff(database, services.clock().instant()).stream(),
                        points)
                .flatMap(operations -> operations)
                .toList();
    }

    /** Returns the branch, restore, move or recovery that is making the database's timeline. */
    static Optional<LongOperation> ofTimeline(Existing database, DatabaseServices services) {
        DatabaseSpec spec = database.spec();
        Timelines timelines = database.timelines();
        if (TimelineFacts.needsRecovery(database, services)) {
            String id = Timelines.afterRecovery(spec.timeline(), services.recovery())
                    .value();
            Instant now = services.clock().instant();
            return Optional.of(LongOperation.of(id, Kind.RECOVERY, spec, Optional.empty(), now)
                    .withProgress(Optional.of(SEALING)));
        }
        if (timelines.restoring().isPresent()) {
            LongOperation restore = restore(database, timelines.restoring().get());
            return Optional.of(restore.withProgress(Optional.of(progress(database, restore.kind()))));
        }
        if (database.lifecycle() != Lifecycle.CREATING) {
            return Optional.empty();
        }
        if (!timelines.former().isEmpty()) {
            Kind kind = Kind.valueOf(
                    timelines.former().getLast().replacement().kind().name());
            return Optional.of(
                    LongOperation.of(spec.timelineId(), kind, spec, Optional.empty(), database.timelineSince())
                            .withProgress(Optional.of(CREATING))
                            .withUpgrade(upgrade(timelines)));
        }
        return spec.from()
                .map(from -> Optional.of(from.source().databaseName()))
                .map(parent -> LongOperation.of(spec.databaseId(), Kind.BRANCH, spec, parent, database.createdAt()))
                .map(branch -> branch.withProgress(Optional.of(database.base().isPresent() ? CREATING : SEALING)));
    }

    /** Returns the finished restore or move that has made this timeline, if the history still has the one before it. */
    static Optional<LongOperation> thatMade(Existing database, String timelineId) {
        String next = database.spec().timelineId();
        for (Timelines.Former left : database.timelines().former().reversed()) {
            if (next.equals(timelineId)) {
                Kind kind = Kind.valueOf(left.replacement().kind().name());
                return Optional.of(LongOperation.of(timelineId, kind, database.spec(), Optional.empty(), left.until())
                        .withUpgrade(left.replacement().upgrade())
                        .ended(LongOperation.State.SUCCEEDED, Optional.empty(), left.until()));
            }
            next = left.base().timelineId();
        }
        return Optional.empty();
    }

    private static String progress(Existing database, Kind kind) {
        if (database.timelines().restoring().flatMap(RestoreStarted::trial).isPresent()) {
            return "trying it on a hidden branch, while the database is open";
        }
        if (database.lifecycle() == Lifecycle.STOPPING) {
            return "stopping the writer";
        }
        if (kind != Kind.UPGRADE) {
            return SEALING;
        }
        return database.isAsleep()
                ? "upgrading the catalogs, extensions and indexes"
                : "waiting for running transactions";
    }

    /** Returns the result of the upgrade that has made the current timeline, if one has. */
    private static Optional<Upgraded> upgrade(Timelines timelines) {
        return timelines.former().reversed().stream()
                .findFirst()
                .flatMap(former -> former.replacement().upgrade());
    }

    private static LongOperation ofPoint(DatabaseSpec spec, RestorePoint point) {
        return LongOperation.of(
                        point.timelineId(), Kind.RESTORE_POINT, spec, Optional.of(point.name()), point.createdAt())
                .withProgress(Optional.of("storing the moment"));
    }

    private static LongOperation restore(Existing database, RestoreStarted restore) {
        DatabaseSpec spec = database.spec();
        Copy from = restore.wanted();
        Kind kind = Kind.valueOf(HistoryAction.of(from, spec.databaseId()).name());
        Optional<String> target = from.build()
                .or(() -> from.groupMove().map(move -> move.to().toString()))
                .or(() -> Optional.of(from.source().databaseName()).filter(source -> kind == Kind.RESET))
                .or(() -> Optional.of("undo").filter(_ -> isUndo(database, from.source())));
        return LongOperation.of(restore.timelineId(), kind, spec, target, restore.at());
    }

    /** An undo is a restore to the LSN at which an earlier restore, reset or upgrade has left a timeline. */
    private static boolean isUndo(Existing database, LocatedMoment moment) {
        return moment.at().isEmpty()
                && database.timelines().former().stream()
                        .filter(former -> former.replacement().kind() != Replacement.Kind.MOVE)
                        .anyMatch(former -> former.end().equals(moment.limit()));
    }

    private static Optional<LongOperation> handoff(Existing database, Instant now) {
        if (!database.scaleState().shown().hasCandidate()) {
            return Optional.empty();
        }
        Optional<String> size = database.scaling()
                .preparing()
                .filter(profile -> profile != database.runningProfile())
                .map(Profile::name);
        boolean logical = database.spec().tunables().readers().logicalReplication();
        Kind sameSize = database.needsOtherServer() ? Kind.RECONFIGURATION : Kind.NODE_MOVE;
        String progress = switch (database.scaleState()) {
            case PREPARING ->
                "preparing the new server"
                        + database.scaling()
                                .failure()
                                .map(why -> "; last obstacle: " + why)
                                .orElse("");
            case FREEZING, DRAINING -> "waiting for running transactions";
            default -> "switching to the new server";
        };
        List<PreflightFact> slots = logical
                ? List.of()
                : database.measures().slots().orElse(List.of()).stream()
                        .<PreflightFact>map(slot -> new PreflightFact.Slot(slot.name()))
                        .toList();
        return Optional.of(LongOperation.of(
                        handoffId(database), size.isPresent() ? Kind.RESIZE : sameSize, database.spec(), size, now)
                .withProgress(Optional.of(progress))
                .withLosses(Preflight.check(HistoryAction.LOGICAL_REPLICATION_OFF, slots)
                        .losses()));
    }

    /** Returns the ID of the running or last handoff. */
    static String handoffId(Existing database) {
        String name = database.spec().databaseId() + "/" + database.scaling().candidate();
        return SealPlans.id(UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)))
                .value();
    }

    /** Returns what the state knows of operations that are over. */
    static OperationReport.Ended ended(Existing database) {
        Timelines timelines = database.timelines();
        Set<String> succeeded = new HashSet<>(List.of(database.spec().timelineId()));
        if (database.base().isPresent()) {
            succeeded.add(database.spec().databaseId());
        }
        timelines.former().reversed().stream()
                .limit(1)
                .forEach(former -> succeeded.add(former.base().timelineId()));
        timelines.points().stream()
                .filter(point -> point.kept().isPresent())
                .forEach(point -> succeeded.add(point.timelineId()));
        if (database.generation() == database.scaling().candidate()) {
            succeeded.add(handoffId(database));
        }
        return new OperationReport.Ended(
                succeeded,
                timelines
                        .failed()
                        .map(failed -> Map.of(failed.timelineId(), failed.reason()))
                        .orElse(Map.of()),
                upgrade(timelines)
                        .map(result -> Map.of(database.spec().timelineId(), result))
                        .orElse(Map.of()),
                timelines
                        .failed()
                        .filter(Timelines.Failure::cancelled)
                        .map(failed -> Set.of(failed.timelineId()))
                        .orElse(Set.of()));
    }
}
