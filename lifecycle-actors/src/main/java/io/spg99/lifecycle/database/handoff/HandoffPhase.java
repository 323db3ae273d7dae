package io.spg99.lifecycle.database.handoff;

import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.setting.OutgoingConnections;
import java.util.List;
import java.util.Optional;

/**
 * Says how far a {@link Handoff} has come, and has the data of that phase. The journal has only the coarser
 * {@link ScaleState}. When the old writer has stopped, {@link CandidatePromotion} has the remaining steps.
 */
sealed interface HandoffPhase {

    /** No candidate is waiting for the old writer. */
    record Idle() implements HandoffPhase {}

    /** The writer serves as usual, and the scale state is PREPARING. */
    sealed interface Preparing extends HandoffPhase {
        Candidate candidate();
    }

    /** The candidate replays the writer's WAL. A postponed freeze returns here. */
    record CatchingUp(Candidate candidate) implements Preparing {}

    /** The writer was asked to prepare for the freeze. */
    record AwaitingWriter(Candidate candidate) implements Preparing {}

    /** The candidate and the writer are ready, and the freeze waits until sharding tells the actor to leave. */
    record AwaitingLeave(Candidate candidate) implements Preparing {}

    /**
     * The Gateways hold new transactions back, and the running ones may finish.
     *
     * @param actorLeaves whether sharding has told the actor to leave
     */
    record Draining(Candidate candidate, boolean actorLeaves) implements HandoffPhase {}

    /** The old writer was told to end. */
    record StoppingWriter(boolean actorLeaves) implements HandoffPhase {}

    /** The old writer has stopped, and the actor's next incarnation promotes the candidate. */
    record LeftToNextActor() implements HandoffPhase {}

    /** Why a candidate was started. */
    enum Cause {
        /** The database needs another profile or other settings. */
        SERVER,
        /** The writer must leave its node, so the candidate does not run on a node that is to be emptied. */
        MOVE,
        /** The writer's node is short of CPU time. Nobody has asked for this handoff, so it is soon given up. */
        CPU
    }

    /**
     * The candidate was started with these settings.
     *
     * @param connects whether it may connect to other servers
     */
    record Candidate(Cause cause, boolean logicalReplication, boolean connects, List<String> libraries) {

        static Candidate of(DatabaseSpec spec, Cause cause) {
            return new Candidate(
                    cause,
                    spec.tunables().readers().logicalReplication(),
                    OutgoingConnections.areAllowed(spec),
                    spec.tunables().libraries());
        }

        boolean forMove() {
            return cause == Cause.MOVE;
        }

        /** Returns the name of a setting that has changed since, and that needs another server. */
        Optional<String> changedSetting(DatabaseSpec spec) {
            Candidate wanted = of(spec, cause);
            if (logicalReplication != wanted.logicalReplication) {
                return Optional.of("logical_replication");
            }
            if (connects != wanted.connects) {
                return Optional.of("outgoing_connections");
            }
            return libraries.equals(wanted.libraries) ? Optional.empty() : Optional.of("preload_libraries");
        }
    }
}
