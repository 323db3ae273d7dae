package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.sql.AgentQueries;
import io.spg99.compute.sql.KeptSession;
import io.spg99.compute.statement.InterruptedSession;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.compute.statement.StatementWatch;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Polls a server for the tenant's running and executed statements, and cancels statements on request. */
final class StatementPoller {

    /** A crash loses the statistics of the statements since the last poll. */
    private static final Duration POLL_INTERVAL = Duration.ofMinutes(1);

    /** The most statements in one message. Each has up to 1 kB of text. */
    private static final int BATCH_SIZE = 50;

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;
    private final GenerationServer server;
    private final StatementWatch watch;

    /** The ids of the statements that the next poll cancels. */
    private final Set<String> toCancel = new HashSet<>();

    /** Whether a client has used the server since the last poll began. */
    private boolean used;

    /** Whether a poll was requested since the last poll began. */
    private boolean pollRequested;

    StatementPoller(GenerationContext context, GenerationServer server) {
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
        this.server = server;
        this.watch = new StatementWatch(spec.databaseName());
    }

    void start() {
        context.timers().startTimerWithFixedDelay(Timer.POLL_STATEMENTS, POLL_INTERVAL);
    }

    void stop() {
        context.timers().cancel(Timer.POLL_STATEMENTS);
    }

    void markUsed() {
        used = true;
    }

    /** Skips an unused server, because each poll costs it a session. */
    void pollIfUsed() {
        if (used) {
            poll(List.of());
        }
    }

    /**
     * Runs one poll at a time. A request that arrives during a poll gets that poll's answer, and then the answer of
     * another poll, which cancels the request's statements.
     */
    void poll(List<String> cancel) {
        toCancel.addAll(cancel);
        pollRequested = true;
        if (context.canStart(GenerationStep.STATEMENTS)) {
            used = false;
            List<String> ids = toCancel.stream().limit(BATCH_SIZE).toList();
            ids.forEach(toCancel::remove);
            pollRequested = !toCancel.isEmpty();
            KeptSession session = server.session();
            context.steps()
                    .start(
                            GenerationStep.STATEMENTS,
                            () -> new GenerationStepResult.StatementsPolled(
                                    node.queries().pollStatements(watch, session, ids)));
        }
    }

    void onPolled(AgentQueries.Statements polled) {
        report(polled.executed());
        Map<String, Boolean> cancelled = new HashMap<>();
        Map<String, InterruptedSession> interrupted = new HashMap<>();
        polled.outcomes().forEach((order, session) -> {
            cancelled.put(order, session.isPresent());
            session.ifPresent(hit -> interrupted.put(order, hit));
        });
        context.owner()
                .tell(new GenerationEvent.Running(
                        spec.generation(),
                        polled.running().first(),
                        polled.running().total(),
                        cancelled,
                        interrupted));
        if (pollRequested) {
            poll(List.of());
        }
    }

    void onPollFailed(String reason) {
        if (!context.isEnding()) {
            context.log().info("cannot read statement statistics: reason={}", reason);
        }
    }

    /** Returns blocking work for a step after which the server may be gone. The work polls once more. */
    Runnable lastPoll() {
        KeptSession session = server.session();
        return () -> context.self()
                .tell(new InternalCommand.LastStatements(node.queries().pollStatementsBeforeStop(watch, session)));
    }

    void report(List<StatementFigures> executed) {
        for (int from = 0; from < executed.size(); from += BATCH_SIZE) {
            int to = Math.min(executed.size(), from + BATCH_SIZE);
            context.owner().tell(new GenerationEvent.Executed(spec.generation(), executed.subList(from, to)));
        }
    }
}
