package io.spg99.compute.balance;

import io.spg99.compute.capacity.MovableWriter;
import io.spg99.compute.cpu.CpuLoad;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides from the nodes' reports in which move a node takes part. All methods are pure.
 *
 * <p>The target invites the source, and the source then chooses the writer. Each node takes part in one move at a time,
 * and a target knows its own load. So no number of sources can overfill it, however old their reports of it are.
 *
 * <pre>
 * source                                   target
 * is short, and names its candidates  -->  pairs all sources with targets, and finds itself among those
 *                                     &lt;--  names the move
 * names the move, and asks the writer -->  goes on naming it
 * the writer has gone, or stays       -->  both are unavailable until their loads show the result
 * </pre>
 */
public final class Balance {

    /** The candidates in one report. */
    public static final int MOST_CANDIDATES = 8;

    /** A writer that wants fewer CPUs is not worth the pause of its clients. */
    private static final double LEAST_CPUS = 0.05;

    /**
     * Two servers that each want this share may both fit nowhere, and are still better off apart. A writer without such
     * a rival moves only to where it fits, so one that needs more than any node stays, and its neighbours leave.
     */
    private static final double RIVAL = 0.25;

    /** A target below this share may take one of two rivals that does not fit. */
    private static final double HALF_IDLE = 0.5;

    /** Such a target must end this far below the source's present share. */
    private static final double CLEAR_GAIN = 0.25;

    /** A move that has this part of the best move's gain counts as equally helpful. */
    private static final double NEARLY_BEST = 0.8;

    /** @param databaseId the source chooses it, so the target's report has only the one that it expects */
    public record Move(String databaseId, String from, String to) {

        boolean joinsSameNodes(Move other) {
            return from.equals(other.from) && to.equals(other.to);
        }
    }

    /**
     * The part of a node's state that only this decision needs.
     *
     * @param available false while the node takes no databases, and for a while after a move
     * @param candidates empty unless the node is short
     */
    public record Report(CpuLoad cpu, boolean available, List<MovableWriter> candidates, Optional<Move> move) {

        public Report {
            candidates = List.copyOf(candidates);
        }
    }

    /** @param roomBytes the memory that a further server can get */
    public record Node(String name, long roomBytes, Set<String> builds, Report report) {

        private double share() {
            return report.cpu().share();
        }

        private boolean isFree() {
            return report.available() && report.move().isEmpty();
        }

        private boolean names(Move move) {
            return report.move().filter(move::joinsSameNodes).isPresent();
        }
    }

    /** @param gain by how much the higher share of the two nodes falls */
    private record Option(MovableWriter writer, Node source, Node target, double gain) {

        Move move() {
            return new Move(writer.databaseId(), source.name(), target.name());
        }
    }

    private static final Comparator<Node> IDLEST_FIRST =
            Comparator.comparingDouble(Node::share).thenComparing(Node::name);

    private Balance() {}

    /**
     * Returns the few writers that a short node names. The busiest may fit nowhere, so each wants about half as much as
     * the one before it. Among similar writers, the one with the least memory has the least cache to lose.
     *
     * @param buildsElsewhere the builds that other nodes have
     */
    static List<MovableWriter> candidates(Collection<MovableWriter> writers, Set<String> buildsElsewhere) {
        record Kind(int magnitude, Optional<String> build) {}
        Map<Kind, MovableWriter> smallest = new LinkedHashMap<>();
        for (MovableWriter writer : writers) {
            if (writer.cpus() >= LEAST_CPUS && runsOn(writer, buildsElsewhere)) {
                smallest.merge(
                        new Kind(Math.getExponent(writer.cpus()), writer.build()),
                        writer,
                        (known, next) -> next.bytes() < known.bytes() ? next : known);
            }
        }
        return smallest.values().stream()
                .sorted(Comparator.comparingInt((MovableWriter writer) -> -Math.getExponent(writer.cpus()))
                        .thenComparingLong(MovableWriter::bytes))
                .limit(MOST_CANDIDATES)
                .toList();
    }

    /** Returns the move that this node names in its next report. */
    static Optional<Move> decide(Node self, Collection<Node> others) {
        if (!self.report().available()) {
            return Optional.empty();
        }
        if (self.report().move().isPresent()) {
            return self.report().move().filter(move -> goesOn(move, self, others));
        }
        return self.report().cpu().shortage() ? accept(self, others) : invite(self, others);
    }

    private static boolean goesOn(Move move, Node self, Collection<Node> others) {
        boolean isTarget = move.to().equals(self.name());
        return others.stream()
                .filter(other -> other.name().equals(isTarget ? move.from() : move.to()))
                .anyMatch(partner -> partner.names(move) || (isTarget && partner.isFree() && canHelp(self, partner)));
    }

    private static Optional<Move> accept(Node self, Collection<Node> others) {
        List<Node> inviting = others.stream()
                .filter(other -> other.report()
                        .move()
                        .filter(move -> move.from().equals(self.name()))
                        .isPresent())
                .sorted(IDLEST_FIRST)
                .toList();
        return best(self, inviting).map(Option::move);
    }

    /** Nodes with the same reports find the same pairs, so they invite different sources. The busiest chooses first. */
    private static Optional<Move> invite(Node self, Collection<Node> others) {
        if (self.share() >= CpuLoad.ROOMY) {
            return Optional.empty();
        }
        List<Node> sources = new ArrayList<>();
        Set<String> invited = new HashSet<>();
        for (Node other : others) {
            if (other.report().move().isPresent()) {
                invited.add(other.report().move().get().from());
            } else if (other.isFree() && !other.report().candidates().isEmpty()) {
                sources.add(other);
            }
        }
        sources.removeIf(source -> invited.contains(source.name()));
        // Most rounds end here, before all nodes are sorted and paired.
        if (sources.stream().noneMatch(source -> canHelp(self, source))) {
            return Optional.empty();
        }
        sources.sort(Comparator.comparingDouble(Node::share).reversed().thenComparing(Node::name));
        List<Node> targets = Stream.concat(Stream.of(self), others.stream())
                .filter(node -> node.isFree() && node.share() < CpuLoad.ROOMY)
                .sorted(IDLEST_FIRST)
                .collect(Collectors.toCollection(ArrayList::new));
        for (Node source : sources) {
            Optional<Move> move = best(source, targets).map(Option::move);
            if (move.filter(found -> found.to().equals(self.name())).isPresent()) {
                return move;
            }
            move.ifPresent(found -> targets.removeIf(target -> target.name().equals(found.to())));
        }
        return Optional.empty();
    }

    private static boolean canHelp(Node target, Node source) {
        return source.report().candidates().stream()
                .anyMatch(writer -> option(writer, source, target).isPresent());
    }

    /** @param targets the idlest comes first */
    private static Optional<Option> best(Node source, List<Node> targets) {
        List<Option> options = new ArrayList<>();
        for (MovableWriter writer : source.report().candidates()) {
            for (Node target : targets) {
                Optional<Option> option = option(writer, source, target);
                if (option.isPresent()) {
                    options.add(option.get());
                    break;
                }
            }
        }
        double most = options.stream().mapToDouble(Option::gain).max().orElse(0);
        return options.stream()
                .filter(option -> option.gain() >= NEARLY_BEST * most)
                .min(Comparator.comparingLong(option -> option.writer().bytes()));
    }

    /**
     * The source's other work may follow its databases, as WAL senders and reads do. So the target must have room for
     * the writer's part of all of it. A writer that is alone on its node therefore gains only from a larger one.
     */
    private static Optional<Option> option(MovableWriter writer, Node source, Node target) {
        CpuLoad from = source.report().cpu();
        double burden = writer.cpus() * Math.max(1, from.wanted() / from.ofDatabases());
        double targetAfter = target.share() + burden / target.report().cpu().cpus();
        double sourceAfter = source.share() - writer.cpus() / from.cpus();
        boolean hasCpus = targetAfter <= CpuLoad.ROOMY
                || (from.ofSecond() >= RIVAL * from.cpus()
                        && target.share() <= HALF_IDLE
                        && targetAfter <= source.share() - CLEAR_GAIN);
        return hasCpus && writer.bytes() <= target.roomBytes() && runsOn(writer, target.builds())
                ? Optional.of(new Option(writer, source, target, source.share() - Math.max(sourceAfter, targetAfter)))
                : Optional.empty();
    }

    private static boolean runsOn(MovableWriter writer, Set<String> builds) {
        return writer.build().isEmpty() || builds.contains(writer.build().get());
    }
}
