package io.spg99.lifecycle.database.progress;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Failover;
import io.spg99.storage.quorum.QuorumEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Watches that a ready writer can commit. {@link ProbeSchedule} says when the agent probes it. While a probe has not
 * passed, the agent and the Safekeepers are asked each second, and {@link WriterStall} judges their answers. The writer is
 * then replaced, or the cause is shown. None of this needs the journal, so it also works for the system database.
 */
public final class WriterWatch {

    private static final Duration TICK = Duration.ofSeconds(1);

    /** Replacements that follow each other within this time have probably not helped. */
    private static final Duration REPEATED = Duration.ofMinutes(10);

    private static final int MOST_PATIENCE = 4;

    private final DatabaseContext actor;
    private final Computes computes;
    private final QuorumChild quorum;
    private final ClientDemand demand;
    private final Failover failover;
    private final CatalogProjection projection;
    private final ProbeSchedule schedule = new ProbeSchedule();

    /** The generation that is watched; 0 if there is none. */
    private int watched;

    /** Present from the request for a probe until it has passed. */
    private Optional<WriterStall> stall = Optional.empty();

    private int replacements;
    private Instant lastReplacement = Instant.EPOCH;

    public WriterWatch(
            DatabaseContext actor,
            Computes computes,
            QuorumChild quorum,
            ClientDemand demand,
            Failover failover,
            CatalogProjection projection) {
        this.actor = actor;
        this.computes = computes;
        this.quorum = quorum;
        this.demand = demand;
        this.failover = failover;
        this.projection = projection;
    }

    /** Runs after every step of the actor. The timer runs only while somebody uses the writer. */
    public void proceed(Existing database) {
        boolean serves = database.lifecycle() == Lifecycle.READY
                && !database.scaleState().pastTheWriter()
                && computes.isWriter(database.generation());
        int generation = serves ? database.generation() : 0;
        if (generation != watched) {
            watched = generation;
            endStall();
            actor.problems().set(Cause.SAFEKEEPER_MISSING, Optional.empty());
            actor.problems().set(Cause.CHECKPOINTS_HANG, Optional.empty());
        }
        if (!actor.timers().isActive(DatabaseTimer.WATCH_WRITER) && isNeeded()) {
            actor.timers().start(DatabaseTimer.WATCH_WRITER, TICK);
        }
    }

    private boolean isNeeded() {
        return watched != 0 && (stall.isPresent() || schedule.hasUsers() || demand.isSubscribed() || demand.hasJobs());
    }

    public void onLease(Existing database, LeaseCommand command) {
        schedule.onLease(command);
        if (command instanceof LeaseCommand.Unanswered && watched != 0 && stall.isEmpty()) {
            beginProbe();
        }
        proceed(database);
    }

    public void onTimer() {
        boolean due = schedule.tick();
        if (stall.isPresent()) {
            computes.tellWriter(GenerationCommand.Probe.INSTANCE);
            quorum.survey(watched);
        } else if (due && isNeeded()) {
            beginProbe();
        }
    }

    /** The Safekeepers are not asked yet, because nearly every probe passes before the next tick. */
    private void beginProbe() {
        if (actor.now().isAfter(lastReplacement.plus(REPEATED))) {
            replacements = 0;
        }
        stall = Optional.of(new WriterStall(Math.clamp(replacements, 1, MOST_PATIENCE)));
        computes.tellWriter(GenerationCommand.Probe.INSTANCE);
    }

    /** Takes what it needs from an event that other parts of the actor may handle too. */
    public void note(Existing database, GenerationEvent event) {
        if (event.generation() != watched) {
            return;
        }
        if (event instanceof GenerationEvent.Probed probed) {
            onProbed(probed);
        } else if (event instanceof GenerationEvent.Load load) {
            show(
                    database,
                    Cause.CHECKPOINTS_HANG,
                    Optional.of("a checkpoint has not ended within 30 s, so no snapshot can be made")
                            .filter(any -> load.checkpointHangs()));
        }
    }

    private void onProbed(GenerationEvent.Probed probed) {
        if (probed.stage() == GenerationEvent.Probed.Stage.PASSED) {
            schedule.onPassed();
            endStall();
        } else {
            stall.ifPresent(running -> running.onReport(probed));
        }
    }

    private void endStall() {
        stall = Optional.empty();
        quorum.setStall(Optional.empty());
    }

    /** Takes what it needs from an event that other parts of the actor may handle too. */
    public void note(Existing database, QuorumEvent event) {
        if (event instanceof QuorumEvent.Advanced advanced) {
            schedule.onQuorumPosition(advanced.end());
        } else if (event instanceof QuorumEvent.Missing missing) {
            onMissing(database, missing);
        }
    }

    public DatabaseStep.Go onSurveyed(Existing database, QuorumEvent.Surveyed survey) {
        return survey.generation() == watched && stall.isPresent()
                ? judge(database, stall.get().check(survey))
                : DatabaseStep.NOTHING;
    }

    private void onMissing(Existing database, QuorumEvent.Missing missing) {
        if (missing.generation() == watched) {
            show(
                    database,
                    Cause.SAFEKEEPER_MISSING,
                    missing.safekeepers().stream()
                            .findFirst()
                            .map(seat -> "Safekeeper " + seat
                                    + " gets no WAL from the writer, so commits depend on both of the others"));
        }
    }

    private DatabaseStep.Go judge(Existing database, WriterStall.Verdict verdict) {
        return switch (verdict) {
            case WriterStall.Verdict.Wait waiting ->
                DatabaseStep.act(() -> {
                    if (quorum.setStall(waiting.cause())) {
                        projection.project(database);
                    }
                });
            case WriterStall.Verdict.Replace replace -> {
                endStall();
                replacements++;
                lastReplacement = actor.now();
                actor.services().relocation().avoidNodeOf(actor.id(), watched);
                actor.problems().countHangingWriter();
                String node = actor.services()
                        .relocation()
                        .nodeOf(actor.id(), watched)
                        .orElse(actor.services().workerId());
                yield failover.abandon(database, replace.reason() + " (node " + node + ")");
            }
        };
    }

    private void show(Existing database, Cause cause, Optional<String> sentence) {
        if (!sentence.equals(actor.problems().sentence(cause))) {
            sentence.ifPresent(text -> actor.log().warn("{}", text));
            actor.problems().set(cause, sentence);
            projection.project(database);
        }
    }
}
