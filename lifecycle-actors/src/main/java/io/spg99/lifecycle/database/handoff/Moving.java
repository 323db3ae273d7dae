package io.spg99.lifecycle.database.handoff;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.lifecycle.database.Database.Movable;
import io.spg99.lifecycle.database.Database.Move;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.MoveKind;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.usage.ClientDemand;
import java.util.Optional;
import java.util.OptionalInt;

/** Answers a node that wants to move a database away, and starts the handoff that the move needs. */
public record Moving(
        DatabaseContext actor,
        MoveRequest request,
        Computes computes,
        Handoff handoff,
        ClientDemand demand,
        StorageProgress storage) {

    public void onMove(Existing database, Move move) {
        if (move.kind() != MoveKind.GENERATION
                && move.replyTo().path().address().hasGlobalScope()) {
            return; // The request has followed this actor to its new node.
        }
        boolean movesWriter = switch (move.kind()) {
            case ACTOR_IF_ASLEEP -> false;
            case ACTOR -> true;
            case GENERATION -> computes.isWriter(move.generation());
        };
        if (movesWriter && database.lifecycle() == Lifecycle.READY) {
            if (!hasOpenNode(database, move)) {
                move.replyTo().tell(new Movable(actor.id(), move.generation(), true, false));
                return;
            }
            request.renew(move, database.generation());
            actor.tellSelf(Proceed.INSTANCE);
            if (handoff.lacksRoom()) {
                // A drain would otherwise stop the database after a while, and it could not wake anywhere.
                move.replyTo().tell(new Movable(actor.id(), move.generation(), true, true));
                return;
            }
        }
        if (isMovable(database, move)) {
            move.replyTo().tell(new Movable(actor.id(), move.generation()));
        }
    }

    /** The writer serves well enough where it is, so this move waits for no other handoff and for no cooldown. */
    public void onCpuShortage(Existing database, String target, long bytes) {
        // A new writer retires the replicas, which would end their sessions.
        if (demand.hasReplicas()) {
            request.giveUpForCpu();
            computes.tellWriter(GenerationCommand.Stay.INSTANCE);
            return;
        }
        int writer = database.generation();
        boolean moves = request.targetForCpu(writer).equals(Optional.of(target))
                || (database.lifecycle() == Lifecycle.READY
                        && database.scaleState() == ScaleState.STEADY
                        && !request.hasJustGivenUp()
                        && !TimelineFacts.isBeingReplaced(database, actor.services())
                        && computes.claimNode(database, target, bytes));
        if (moves) {
            request.renewForCpu(target, writer);
            actor.tellSelf(Proceed.INSTANCE);
        } else {
            computes.tellWriter(GenerationCommand.Stay.INSTANCE);
        }
    }

    /** Without such a node, the candidate would run on a drained one, and its clients would pause for nothing. */
    private boolean hasOpenNode(Existing database, Move move) {
        OptionalInt leaves =
                move.kind() == MoveKind.GENERATION ? OptionalInt.of(move.generation()) : OptionalInt.empty();
        return actor.services()
                .relocation()
                .hasOpenNode(actor.id(), database.made().image(), leaves);
    }

    private boolean isMovable(Existing database, Move move) {
        boolean restoring = TimelineFacts.isBeingReplaced(database, actor.services());
        boolean resting = database.isAsleep() && !demand.isWakeDeferred() && !restoring;
        return switch (move.kind()) {
            // No actor replaces this one before the next request, so it must first report the end of the WAL.
            case ACTOR_IF_ASLEEP ->
                resting
                        && !storage.awaitsSnapshot(database)
                        && TimelineFacts.isFullyArchived(database, storage.known(database));
            case ACTOR -> resting || (handoff.awaitsLeave() && !restoring);
            case GENERATION -> !computes.isWriter(move.generation()) && !computes.isCandidate(move.generation());
        };
    }
}
