package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.role.ServerRoles;
import io.spg99.compute.server.CleanStops.SavedLogins;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.sql.AgentQueries;
import io.spg99.compute.sql.KeptSession;
import io.spg99.compute.sql.LoginReader;
import io.spg99.compute.sql.LoginReader.Batch;
import io.spg99.compute.sql.LoginReader.Position;
import io.spg99.compute.sql.LoginScope;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps the catalog's copy of a server's logins equal to {@code pg_authid}. A generation first sends all logins, page
 * by page, and from then on the roles that sessions have changed. One batch is under way at a time, so the catalog
 * never gets an older state after a newer one. Each batch also says whether a subscription is enabled, and a session
 * that changes a subscription asks for a batch. The workers of subscriptions start only after the first answer, which the
 * owner holds back until its listeners listen on this server.
 *
 * <pre>
 * state      event                         next       action
 * idle       a change, or the timer        reading    read a batch
 * reading    nothing has changed           idle       -
 * reading    a batch                       sent       send it to the generation's owner
 * sent       saved, and more pages follow  reading    read the next page
 * sent       saved                         releasing  let the sessions continue that made the changes
 * releasing  released                      idle       read a batch if there are more changes
 * any        a failure, or no answer       idle       try again after a pause
 * </pre>
 */
final class LoginSync {

    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

    /**
     * This is longer than a write to the catalog can take. The limit is needed because a message between nodes can be
     * lost.
     */
    private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

    /** A repair that keeps failing must not keep the logins from the catalog. */
    private static final int REPAIR_ATTEMPTS = 3;

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;
    private final GenerationServer server;

    /** It moves on only when a batch is saved, so a batch that fails is read again. */
    private Position position = Position.BEGINNING;

    /** It is true if there may be something to send that the batch under way does not have. */
    private boolean changed;

    /** The attempts that are left to repair the owner's access; 0 if no repair is wanted. */
    private int repairsLeft;

    /** It is true if the last read began with a repair. */
    private boolean repairing;

    /** The batch that waits for the owner's answer, and its number. */
    private Optional<Batch> sent = Optional.empty();

    private long batches;

    /** It is true if a batch that was given up has reached the catalog after all, perhaps after a newer one. */
    private boolean savedLate;

    /** It is true if a batch has been answered or given up. */
    private boolean mayRunWorkers;

    private Duration pause = FIRST_PAUSE;

    /** What {@link #saved} will be when the last page of the current reading is saved. */
    private Optional<SavedLogins> reading = Optional.empty();

    /** Present if the last thing that the catalog has got from any generation is a reading of all logins. */
    private Optional<SavedLogins> saved = Optional.empty();

    /** It is true after any failure, because a batch without an answer can reach the catalog at any time. */
    private boolean inDoubt;

    LoginSync(GenerationContext context, GenerationServer server) {
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
        this.server = server;
    }

    /** The previous generation has sent all logins, and they have not changed since. */
    void inherit(SavedLogins previous) {
        saved = Optional.of(previous);
    }

    Optional<SavedLogins> saved() {
        return saved.filter(any -> !inDoubt && server.roles().agreement().isPresent());
    }

    /** Reads a batch now, or after the current one. */
    void sync() {
        changed = true;
        readIfIdle();
    }

    /** Like {@link #sync}, but first restores the access of an owner role that has locked itself out. */
    void repairAndSync() {
        repairsLeft = REPAIR_ATTEMPTS;
        sync();
    }

    void syncLater() {
        context.timers().startSingleTimer(Timer.SYNC_LOGINS, pause);
    }

    /** A pause has ended, or the time for the owner's answer has. */
    void onTimer() {
        mayRunWorkers |= sent.isPresent();
        inDoubt |= sent.isPresent();
        sent = Optional.empty();
        sync();
    }

    void onRead(AgentQueries.Logins read) {
        Batch batch = read.batch();
        if (context.isEnding()) {
            return;
        }
        if (repairing) {
            repairsLeft = 0;
        }
        if (batch.scope().equals(LoginScope.NONE)) {
            readIfIdle();
            return;
        }
        saved = Optional.empty();
        read.version().ifPresent(version -> beginReading(version, read));
        // The next read starts the workers.
        changed |= read.subscribed() && !mayRunWorkers;
        sent = Optional.of(batch);
        batches++;
        context.owner()
                .tell(new GenerationEvent.Logins(
                        spec.generation(),
                        batch.logins().stream().map(GenerationEvent.Login::of).toList(),
                        batch.scope(),
                        batches,
                        read.subscribed(),
                        read.subscriptions()));
        context.timers().startSingleTimer(Timer.SYNC_LOGINS, ANSWER_LIMIT);
    }

    /** The first batch of each generation reports the subscriptions and starts their workers, so it must not wait. */
    private void beginReading(String version, AgentQueries.Logins read) {
        reading = server.roles()
                .agreement()
                .filter(any -> !read.subscribed() && read.subscriptions().isEmpty())
                .map(shared -> new SavedLogins(version, context.now(), shared));
    }

    void onSaved(GenerationCommand.LoginsSaved answer) {
        mayRunWorkers = true;
        if (sent.isEmpty() || answer.batch() != batches) {
            savedLate |= answer.saved();
            sync();
        } else if (answer.saved()) {
            Batch batch = takeSent();
            position = batch.next().orElse(Position.CHANGES);
            if (batch.next().isPresent()) {
                readNextPage();
            } else {
                saved = reading;
                reading = Optional.empty();
                releaseSessions(batch);
            }
        } else {
            onFailed("the catalog did not save the logins");
        }
    }

    void onSessionsReleased() {
        readIfIdle();
    }

    void onFailed(String reason) {
        context.log().info("cannot publish changed logins, so the Gateways may learn of them late: reason={}", reason);
        inDoubt = true;
        sent = Optional.empty();
        syncLater();
        Duration doubled = pause.multipliedBy(2);
        pause = doubled.compareTo(LONGEST_PAUSE) < 0 ? doubled : LONGEST_PAUSE;
    }

    private Batch takeSent() {
        Batch batch = sent.orElseThrow();
        sent = Optional.empty();
        pause = FIRST_PAUSE;
        context.timers().cancel(Timer.SYNC_LOGINS);
        return batch;
    }

    private void releaseSessions(Batch batch) {
        if (context.isServing()) {
            changed |= batch.full();
            context.steps().run(GenerationStep.RELEASE_SESSIONS, () -> LoginReader.releaseSessions(batch.files()));
        }
    }

    private void readNextPage() {
        if (context.isServing()) {
            read();
        }
    }

    private void readIfIdle() {
        if (!changed
                || sent.isPresent()
                || !context.canStart(GenerationStep.READ_LOGINS)
                || !context.canStart(GenerationStep.RELEASE_SESSIONS)) {
            return;
        }
        if (savedLate) {
            position = Position.BEGINNING;
            savedLate = false;
        }
        // Only the first batch of a reading looks for new changes.
        changed = !position.equals(Position.BEGINNING) && !position.equals(Position.CHANGES);
        read();
    }

    private void read() {
        Position from = position;
        boolean repair = repairsLeft > 0;
        repairing = repair;
        repairsLeft -= repair ? 1 : 0;
        boolean workers = mayRunWorkers;
        KeptSession session = server.session();
        ServerRoles roles = server.roles();
        context.steps()
                .start(
                        GenerationStep.READ_LOGINS,
                        () -> new GenerationStepResult.LoginsRead(
                                node.queries().readLogins(spec, session, roles, from, repair, workers)));
    }
}
