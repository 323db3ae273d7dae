package io.spg99.compute.generation;

import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.GenerationSpec;
import java.time.Instant;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;

/**
 * What every part of a generation actor needs. The parts run on the actor's thread; only {@code spec}, {@code node} and
 * the two actor references may be used by a step.
 *
 * @param state  reads the generation's state, which a part cannot change
 * @param logger returns the actor's logger; Pekko sets the MDC on each call, so the result must not be kept
 */
record GenerationContext(
        GenerationSpec spec,
        ComputeNode node,
        ActorRef<GenerationEvent> owner,
        ActorRef<GenerationCommand> self,
        TimerScheduler<GenerationCommand> timers,
        GenerationSteps steps,
        Supplier<GenerationState> state,
        Supplier<Logger> logger) {

    boolean isServing() {
        return state.get() == GenerationState.SERVING;
    }

    boolean isEnding() {
        return state.get() == GenerationState.ENDING;
    }

    /** Whether the generation serves and no step of this kind is running. */
    boolean canStart(GenerationStep step) {
        return isServing() && !steps.isRunning(step);
    }

    Instant now() {
        return node.clock().instant();
    }

    Logger log() {
        return logger.get();
    }
}
