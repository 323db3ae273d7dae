package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.RestorationStep;
import io.spg99.gateway.session.SessionSettings;
import io.spg99.pgwire.InternalQuery;
import io.spg99.pgwire.SqlError;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Restores a client's session on a server connection. The steps run in as few queries as possible. If a query fails,
 * they run again one by one, so that a refused step does not undo the others.
 */
final class SessionRestore {

    /** A step that PostgreSQL has refused, with its error. */
    record Refusal(RestorationStep step, SqlError error) {}

    /** The errors of a PREPARE or DEALLOCATE that had already taken effect in the query that failed. */
    private static final Set<String> DONE_BEFORE = Set.of("42P05", "26000");

    /** No step may fail because the client has set a very short timeout. */
    private static final String WITHOUT_LIMIT = "SET statement_timeout = 0";

    private static final String LIMIT = "statement_timeout";

    private static final String TIMED_OUT = "57014";
    private static final String NOT_REPLAYED = "55000";
    private static final int TRIES = 5;

    private final ServerConnection on;
    /** Sets statement_timeout back to the session's value. */
    private final RestorationStep limit;

    private final Consumer<List<Refusal>> whenDone;
    private final List<Refusal> refusals = new ArrayList<>();

    private SessionRestore(ServerConnection on, RestorationStep limit, Consumer<List<Refusal>> whenDone) {
        this.on = on;
        this.limit = limit;
        this.whenDone = whenDone;
    }

    /** The error with which the session's role was refused, if it was. */
    static Optional<SqlError> roleError(List<Refusal> refusals) {
        return refusals.stream()
                .filter(refusal -> refusal.step().kind() == RestorationStep.Kind.ROLE)
                .map(Refusal::error)
                .findFirst();
    }

    /** The error with which the role of the session's temporary login was refused, if it was. */
    static Optional<SqlError> loginRoleError(List<Refusal> refusals) {
        return refusals.stream()
                .filter(refusal -> refusal.step().kind() == RestorationStep.Kind.SETTING
                        && refusal.step().name().equals(LoginRequest.LOGIN_ROLE))
                .map(Refusal::error)
                .findFirst();
    }

    /** The error of a replica that has not replayed the session's {@link SessionSettings#MIN_LSN}. */
    static Optional<SqlError> minLsnError(List<Refusal> refusals) {
        return refusals.stream()
                .filter(refusal -> isMinLsn(refusal.step()))
                .map(Refusal::error)
                .findFirst();
    }

    private static boolean isMinLsn(RestorationStep step) {
        return step.kind() == RestorationStep.Kind.SETTING && step.name().equals(SessionSettings.MIN_LSN);
    }

    /** @param whenDone receives the refused steps; it is never called if the connection is lost */
    static void run(
            ServerConnection on,
            CarriedSession session,
            List<RestorationStep> steps,
            Consumer<List<Refusal>> whenDone) {
        new SessionRestore(on, session.restored(LIMIT), whenDone).together(steps);
    }

    private void together(List<RestorationStep> steps) {
        List<RestorationStep> queries = new ArrayList<>();
        String joined = steps.stream()
                .filter(step -> step.kind() != RestorationStep.Kind.STATEMENT)
                .map(RestorationStep::sql)
                .collect(Collectors.joining("\n;"));
        if (!joined.isEmpty()) {
            queries.add(new RestorationStep(RestorationStep.Kind.OTHER, "", joined));
        }
        steps.stream()
                .filter(step -> step.kind() == RestorationStep.Kind.STATEMENT)
                .forEach(queries::add);
        next(queries, steps);
    }

    private void next(List<RestorationStep> queries, List<RestorationStep> steps) {
        if (queries.isEmpty()) {
            whenDone.accept(refusals);
            return;
        }
        attempt(queries.getFirst(), result -> {
            Optional<SqlError> behind =
                    result.error().filter(error -> error.sqlState().equals(NOT_REPLAYED));
            if (behind.isPresent() && isMinLsn(steps.getFirst())) {
                // A second attempt would double the wait.
                whenDone.accept(List.of(new Refusal(steps.getFirst(), behind.get())));
            } else if (result.failed()) {
                oneByOne(steps);
            } else {
                next(queries.subList(1, queries.size()), steps);
            }
        });
    }

    private void oneByOne(List<RestorationStep> steps) {
        List<RestorationStep> all = new ArrayList<>();
        all.add(new RestorationStep(RestorationStep.Kind.OTHER, "", WITHOUT_LIMIT));
        steps.stream().filter(step -> !step.name().equals(LIMIT)).forEach(all::add);
        all.add(limit);
        step(all, TRIES);
    }

    private void step(List<RestorationStep> steps, int tries) {
        if (steps.isEmpty()) {
            whenDone.accept(refusals);
            return;
        }
        RestorationStep step = steps.getFirst();
        attempt(step, result -> {
            boolean again = timedOut(result) && tries > 1;
            if (!again && result.failed()) {
                onFailed(step, result.error().orElseThrow());
            }
            step(again ? steps : steps.subList(1, steps.size()), again ? tries - 1 : TRIES);
        });
    }

    /** A statement that fails here, for example because its table is gone, is left to fail at its own EXECUTE. */
    private void attempt(RestorationStep step, Consumer<InternalQuery.Result> whenAnswered) {
        on.run(step.sql(), result -> {
            boolean refused = result.error()
                    .filter(error -> !DONE_BEFORE.contains(error.sqlState()))
                    .isPresent();
            if (refused
                    && step.kind() == RestorationStep.Kind.STATEMENT
                    && on.state().tracks()) {
                on.run(step.deferredSql(), whenAnswered);
            } else {
                whenAnswered.accept(result);
            }
        });
    }

    private static boolean timedOut(InternalQuery.Result result) {
        return result.error()
                .filter(error -> error.sqlState().equals(TIMED_OUT))
                .isPresent();
    }

    private void onFailed(RestorationStep step, SqlError error) {
        if (!DONE_BEFORE.contains(error.sqlState())) {
            refusals.add(new Refusal(step, error));
        }
    }
}
