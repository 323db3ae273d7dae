package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.statement.StatementFigures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes a database's statement statistics to the catalog, and answers requests for its running statements. */
final class StatementMonitor {

    /** For what happens on other threads. */
    private static final Logger LOG = LoggerFactory.getLogger(StatementMonitor.class);

    /** Who looks at statements at the same time; further ones take the place of those that wait longest. */
    private static final int MAX_LOOKERS = 100;

    private final String id;
    private final DatabaseCatalog catalog;

    /** Those that wait for a word of the writer. */
    private final List<Database.Look> lookers = new ArrayList<>();

    /** Done when the catalog has, or has refused, all that is known of executed statements. */
    private CompletionStage<Done> saved = CompletableFuture.completedStage(Done.getInstance());

    StatementMonitor(String id, DatabaseCatalog catalog) {
        this.id = id;
        this.catalog = catalog;
    }

    /** It is answered when the writer has told what runs, or has ended. */
    void await(Database.Look look) {
        if (lookers.size() == MAX_LOOKERS) {
            lookers.removeFirst(); // it has waited longest, and gives up first
        }
        lookers.add(look);
    }

    void save(List<StatementFigures> statements) {
        CompletionStage<Done> written = Outcome.attempt(() -> catalog.executed(id, statements))
                .exceptionally(failure -> {
                    LOG.info("database={} what statements took is lost: {}", id, failure.toString());
                    return Done.getInstance();
                });
        saved = saved.thenCombine(written, (before, now) -> now);
    }

    /** Answers when the catalog has what was told before: whoever looks reads it there next. */
    void onRunning(GenerationEvent.Running running) {
        List<Database.Look> answered = lookers.stream()
                .filter(look ->
                        look.cancel().map(running.cancelled()::containsKey).orElse(true))
                .toList();
        lookers.removeAll(answered);
        saved.whenComplete(
                (done, failure) -> answered.forEach(look -> look.replyTo().tell(seen(look, running))));
    }

    private static StatementsSeen seen(Database.Look look, GenerationEvent.Running running) {
        return new StatementsSeen(
                true,
                running.statements(),
                look.cancel().map(running.cancelled()::get).orElse(false));
    }

    void onWriterEnded() {
        lookers.forEach(look -> look.replyTo().tell(StatementsSeen.ASLEEP));
        lookers.clear();
    }
}
