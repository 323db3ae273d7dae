package io.spg99.compute.balance;

import io.spg99.compute.balance.Balance.Move;
import io.spg99.compute.balance.Balance.Node;
import io.spg99.compute.balance.Balance.Report;
import io.spg99.compute.capacity.MovableWriter;
import io.spg99.compute.capacity.WriterMoves;
import io.spg99.compute.cpu.CpuLoad;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Carries out one node's part of what {@link Balance} decides, and times it. It is not thread-safe. */
public final class Balancer {

    /** A writer that has not moved within this time stays. */
    static final Duration MOVE_LIMIT = Duration.ofMinutes(2);

    /** After this time, a node's load is measured wholly after its last move. */
    static final Duration REST = CpuLoad.PERIOD.plusSeconds(10);

    /**
     * What the node knows of itself.
     *
     * @param open whether it takes databases
     */
    public record Facts(boolean open, CpuLoad cpu, long roomBytes, Set<String> builds) {}

    private final String name;
    private final WriterMoves writers;

    private Optional<Move> move = Optional.empty();

    /** When the move or the rest ends, in nanoseconds. It is past while there is neither. */
    private long until;

    /** @param now in nanoseconds of a monotonic clock */
    public Balancer(String name, WriterMoves writers, long now) {
        this.name = name;
        this.writers = writers;
        this.until = now;
    }

    /** Takes the next step, and returns the node's report. Call it about once a second. */
    public Report next(Facts own, Collection<Node> others, long now) {
        boolean isOver = now - until >= 0;
        boolean available = own.open() && (move.isPresent() ? !isOver : isOver);
        List<MovableWriter> candidates =
                available && move.isEmpty() && own.cpu().shortage()
                        ? Balance.candidates(writers.movable(), buildsOf(others))
                        : List.of();
        Node self = new Node(name, own.roomBytes(), own.builds(), new Report(own.cpu(), available, candidates, move));
        Optional<Move> next = Balance.decide(self, others)
                .filter(wanted -> !isSourceOf(wanted) || writers.askToMove(wanted.databaseId(), wanted.to()));
        if (move.isEmpty() && next.isPresent()) {
            until = now + MOVE_LIMIT.toNanos();
        } else if (move.isPresent() && next.isEmpty()) {
            // A target rests even if no source has answered, because one may have accepted a moment ago.
            move.filter(this::isSourceOf).ifPresent(ended -> writers.letStay(ended.databaseId()));
            until = now + REST.toNanos();
            available = false;
        }
        move = next;
        return new Report(own.cpu(), available, candidates, move);
    }

    private boolean isSourceOf(Move any) {
        return any.from().equals(name);
    }

    private static Set<String> buildsOf(Collection<Node> nodes) {
        return nodes.stream().flatMap(node -> node.builds().stream()).collect(Collectors.toSet());
    }
}
