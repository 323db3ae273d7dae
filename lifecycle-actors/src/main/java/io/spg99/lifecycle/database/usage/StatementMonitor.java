package io.spg99.lifecycle.database.usage;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.StatementsSeen;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes a database's statement statistics to the catalog, and answers requests for its running statements. */
public final class StatementMonitor {

    /** For callbacks on other threads, which may not use the actor's logger. */
    private static final Logger LOG = LoggerFactory.getLogger(StatementMonitor.class);

    /** The most requests that may wait at the same time. A further one replaces the oldest. */
    private static final int MAX_PENDING = 100;

    private final DatabaseContext actor;
    private final Computes computes;

    /** The requests that wait for the writer's report. */
    private final List<Database.Look> pending = new ArrayList<>();

    /** Completes when the catalog has stored or refused all statistics so far. */
    private CompletionStage<Done> saved = CompletableFuture.completedStage(Done.getInstance());

    public StatementMonitor(DatabaseContext actor, Computes computes) {
        this.actor = actor;
        this.computes = computes;
    }

    /** Asks the writer for its running statements. The caller is answered when the writer reports them or ends. */
    public void onLook(Existing database, Database.Look look) {
        if (!computes.hasWriter() || database.lifecycle() != Lifecycle.READY) {
            actor.answer(look.replyTo(), StatementsSeen.ASLEEP);
            return;
        }
        if (pending.size() == MAX_PENDING) {
            pending.removeFirst(); // It has waited longest, and will time out first.
        }
        pending.add(look);
        computes.tellWriter(
                new GenerationCommand.LookAtStatements(look.cancel().stream().toList()));
    }

    public void save(List<StatementFigures> statements) {
        CompletionStage<Done> written = Outcome.attempt(
                        () -> actor.services().catalog().executed(actor.id(), statements))
                .exceptionally(failure -> {
                    LOG.info("database={} cannot save statement statistics: {}", actor.id(), failure.toString());
                    return Done.getInstance();
                });
        saved = saved.thenCombine(written, (before, now) -> now);
    }

    /** Answers only after the catalog has the earlier statistics, because the caller reads them there next. */
    public void onRunning(GenerationEvent.Running running) {
        List<Database.Look> answered = pending.stream()
                .filter(look ->
                        look.cancel().map(running.cancelled()::containsKey).orElse(true))
                .toList();
        pending.removeAll(answered);
        saved.whenComplete(
                (done, failure) -> answered.forEach(look -> actor.answer(look.replyTo(), seen(look, running))));
    }

    private static StatementsSeen seen(Database.Look look, GenerationEvent.Running running) {
        return new StatementsSeen(
                true,
                running.statements(),
                running.total(),
                look.cancel().map(running.cancelled()::get).orElse(false),
                look.cancel().map(running.interrupted()::get));
    }

    public void onWriterEnded() {
        pending.forEach(look -> actor.answer(look.replyTo(), StatementsSeen.ASLEEP));
        pending.clear();
    }
}
