package io.spg99.lifecycle.database.handoff;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.MoveKind;
import io.spg99.lifecycle.database.context.DatabaseContext;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Remembers that a node wants a database's writer to move. The node repeats its request for as long as it does. */
public final class MoveRequest {

    /** The time that running transactions get to finish when the database leaves its node. */
    public static final Duration LEAVE_DRAIN = Duration.ofSeconds(1);

    /** A request that was not repeated for this long has been withdrawn, for example by an undrain. */
    private static final Duration VALID = Duration.ofSeconds(3);

    /** A node that is short of CPU time repeats its request only once a second, and may be late. */
    private static final Duration VALID_FOR_CPU = Duration.ofSeconds(5);

    /** The node may repeat its request before it learns that the writer stays. */
    private static final Duration REFUSING = Duration.ofMinutes(1);

    private record Request(Database.Move move, int writer, Instant until) {}

    private record ForCpu(String target, int writer, Instant until) {}

    private final DatabaseContext actor;
    private Optional<Request> last = Optional.empty();
    private Optional<ForCpu> forCpu = Optional.empty();
    private Instant refusesUntil = Instant.MIN;

    public MoveRequest(DatabaseContext actor) {
        this.actor = actor;
    }

    /** A move of the actor includes its writer, so it takes precedence. */
    void renew(Database.Move move, int writer) {
        if (move.kind() == MoveKind.ACTOR || !includesActor(writer)) {
            last = Optional.of(new Request(move, writer, actor.now().plus(VALID)));
        }
    }

    void renewForCpu(String target, int writer) {
        forCpu = Optional.of(new ForCpu(target, writer, actor.now().plus(VALID_FOR_CPU)));
    }

    /** Returns the node to which the writer is to move for CPU time. Any other move takes precedence. */
    Optional<String> targetForCpu(int writer) {
        return forCpu.filter(
                        request -> request.writer() == writer && request.until().isAfter(actor.now()) && !isFor(writer))
                .map(ForCpu::target);
    }

    void giveUpForCpu() {
        forCpu = Optional.empty();
        refusesUntil = actor.now().plus(REFUSING);
    }

    boolean hasJustGivenUp() {
        return refusesUntil.isAfter(actor.now());
    }

    /** Returns true if the writer must move, because of a drain or a lack of memory. */
    boolean isFor(int writer) {
        return current(writer).isPresent();
    }

    boolean includesActor(int writer) {
        return current(writer).filter(move -> move.kind() == MoveKind.ACTOR).isPresent();
    }

    boolean isUrgent(int writer) {
        return current(writer).filter(Database.Move::urgent).isPresent();
    }

    private Optional<Database.Move> current(int writer) {
        return last.filter(
                        request -> request.writer() == writer && request.until().isAfter(actor.now()))
                .map(Request::move);
    }
}
