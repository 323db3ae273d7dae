package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.StepEnded;
import io.spg99.postgres.MissingBuildException;
import java.nio.file.FileSystemException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** Runs a generation's blocking steps on other threads, and sends each result to the actor as a {@link StepEnded}. */
final class GenerationSteps {

    @FunctionalInterface
    interface Work {
        void run() throws Exception;
    }

    private final ActorContext<GenerationCommand> context;
    private final Executor blocking;
    private final Clock clock;

    /** The steps whose result the actor has not handled yet. */
    private final Map<GenerationStep, BlockingStep<GenerationStepResult>> running = new EnumMap<>(GenerationStep.class);

    GenerationSteps(ActorContext<GenerationCommand> context, Executor blocking, Clock clock) {
        this.context = context;
        this.blocking = blocking;
        this.clock = clock;
    }

    /** Starts a step that returns its own result. {@code work} must not touch the actor's mutable state. */
    CompletableFuture<GenerationStepResult> start(GenerationStep step, Callable<GenerationStepResult> work) {
        return start(step, blocking, work);
    }

    private CompletableFuture<GenerationStepResult> start(
            GenerationStep step, Executor threads, Callable<GenerationStepResult> work) {
        BlockingStep<GenerationStepResult> started = BlockingStep.start(threads, work);
        running.put(step, started);
        context.pipeToSelf(
                started.done(),
                (result, failure) -> new StepEnded(
                        step,
                        result != null
                                ? result
                                : new GenerationStepResult.Failed(
                                        describe(failure),
                                        MissingBuildException.behind(failure).isPresent())));
        return started.done();
    }

    /** Starts a step whose result is {@link GenerationStepResult.Done}. */
    CompletableFuture<GenerationStepResult> run(GenerationStep step, Work work) {
        return run(step, blocking, work);
    }

    CompletableFuture<GenerationStepResult> run(GenerationStep step, Executor threads, Work work) {
        Instant began = clock.instant();
        return start(step, threads, () -> {
            work.run();
            return new GenerationStepResult.Done(Duration.between(began, clock.instant()));
        });
    }

    void ended(GenerationStep step) {
        running.remove(step);
    }

    boolean isRunning(GenerationStep step) {
        return running.containsKey(step);
    }

    boolean isIdle() {
        return running.isEmpty();
    }

    /** Interrupts all steps but the removal. Each counts as running until its result arrives. */
    void interrupt() {
        running.forEach((step, work) -> {
            if (step != GenerationStep.REMOVE) {
                work.cancel();
            }
        });
    }

    /** Interrupts one step, if it is running. */
    void interrupt(GenerationStep step) {
        BlockingStep<GenerationStepResult> work = running.get(step);
        if (work != null) {
            work.cancel();
        }
    }

    /** Stops waiting for the running steps, and returns them. Their results may still arrive. */
    Set<GenerationStep> abandon() {
        Set<GenerationStep> abandoned = EnumSet.noneOf(GenerationStep.class);
        abandoned.addAll(running.keySet());
        running.clear();
        return abandoned;
    }

    private static String describe(Throwable failure) {
        if (failure instanceof FileSystemException) {
            return failure.toString(); // Its message is often only the file's name.
        }
        String message = failure.getMessage();
        return message == null ? failure.getClass().getSimpleName() : message;
    }
}
