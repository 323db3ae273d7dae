package io.spg99.gateway.server;

import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.Step;
import io.spg99.gateway.wire.InternalQuery;
import io.spg99.gateway.wire.SqlError;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs what is missing in a server connection: in as few queries as can be, and if one of them fails step by step, so that one
 * that is refused spoils no other.
 */
final class SessionRestore {

    /** What could not be done, and why. */
    record Refusal(Step step, SqlError error) {}

    /** Said of a step that was done by the query that failed behind it: there is a statement of that name, or none any more. */
    private static final Set<String> DONE_BEFORE = Set.of("42P05", "26000");

    /** Nothing that is put up may fail because the tenant's own limit is a matter of microseconds. */
    private static final String WITHOUT_LIMIT = "SET statement_timeout = 0";

    private static final String LIMIT = "statement_timeout";

    private static final String TIMED_OUT = "57014";
    private static final int TRIES = 5;

    private final ServerConnection on;
    /** Sets the limit as the session has it. */
    private final Step limit;

    private final Consumer<List<Refusal>> whenDone;
    private final List<Refusal> refusals = new ArrayList<>();

    private SessionRestore(ServerConnection on, Step limit, Consumer<List<Refusal>> whenDone) {
        this.on = on;
        this.limit = limit;
        this.whenDone = whenDone;
    }

    /** @param whenDone told what was refused; never called if the connection is lost */
    static void run(ServerConnection on, CarriedSession session, List<Step> steps, Consumer<List<Refusal>> whenDone) {
        new SessionRestore(on, session.restored(LIMIT), whenDone).together(steps);
    }

    private void together(List<Step> steps) {
        List<String> queries = new ArrayList<>();
        String joined = steps.stream()
                .filter(step -> step.kind() != Step.Kind.STATEMENT)
                .map(Step::sql)
                .collect(Collectors.joining("\n;"));
        if (!joined.isEmpty()) {
            queries.add(joined);
        }
        steps.stream()
                .filter(step -> step.kind() == Step.Kind.STATEMENT)
                .map(Step::sql)
                .forEach(queries::add);
        next(queries, steps);
    }

    private void next(List<String> queries, List<Step> steps) {
        if (queries.isEmpty()) {
            whenDone.accept(refusals);
            return;
        }
        on.run(queries.getFirst(), result -> {
            if (result.failed()) {
                oneByOne(steps);
            } else {
                next(queries.subList(1, queries.size()), steps);
            }
        });
    }

    private void oneByOne(List<Step> steps) {
        List<Step> all = new ArrayList<>();
        all.add(new Step(Step.Kind.OTHER, "", WITHOUT_LIMIT));
        steps.stream().filter(step -> !step.name().equals(LIMIT)).forEach(all::add);
        all.add(limit);
        step(all, TRIES);
    }

    private void step(List<Step> steps, int tries) {
        if (steps.isEmpty()) {
            whenDone.accept(refusals);
            return;
        }
        Step step = steps.getFirst();
        on.run(step.sql(), result -> {
            boolean again = timedOut(result) && tries > 1;
            if (!again && result.failed()) {
                onFailed(step, result.error().orElseThrow());
            }
            step(again ? steps : steps.subList(1, steps.size()), again ? tries - 1 : TRIES);
        });
    }

    private static boolean timedOut(InternalQuery.Result result) {
        return result.error()
                .filter(error -> error.sqlState().equals(TIMED_OUT))
                .isPresent();
    }

    private void onFailed(Step step, SqlError error) {
        if (!DONE_BEFORE.contains(error.sqlState())) {
            refusals.add(new Refusal(step, error));
        }
    }
}
