package io.spg99.server.member;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a node that was told to stop may take the cluster's one turn. It has no side effects.
 *
 * <pre>
 * the node waits while                                               but not
 * another Safekeeper of its group is away or has not caught up
 * another node is stopping, or does not answer
 * another node has left or joined, and is not ready                  longer than RETURN_LIMIT, or for a drained node
 * another node that was told to stop earlier is waiting              if that one waits for a Safekeeper
 * </pre>
 *
 * @param name    of this node
 * @param toldAt  when it was told to stop, in milliseconds of the epoch
 * @param group   the names of the other Safekeepers in the group of this node's Safekeeper
 * @param lagging the Safekeepers that this node itself knows to be away or behind
 * @param others  all other nodes of the platform
 */
record TurnRules(String name, long toldAt, Set<String> group, Set<String> lagging, List<Peer> others) {

    /** A node that takes longer to come back was probably stopped for good, as when a cluster is scaled down. */
    static final Duration RETURN_LIMIT = Duration.ofSeconds(90);

    /** Nodes exchange these names, so none may be renamed. */
    enum Stage {
        STARTING,
        READY,
        /** The node waits for the turn. */
        WAITING,
        /** The node waits for another Safekeeper, and lets other nodes pass meanwhile. */
        YIELDING,
        STOPPING
    }

    /**
     * What a node says of itself.
     *
     * @param toldAt  0 unless it was told to stop
     * @param lagging the Safekeepers that it knows to be behind
     */
    record Status(Stage stage, long toldAt, Set<String> lagging) implements NodeMessage {}

    /**
     * @param state     as in the list of nodes
     * @param age       how long it has been in that state
     * @param knowsTurn whether it is a member that answers with a status, as all but the parts of {@code dev} do
     * @param status    empty if it was not asked, or has not answered
     */
    record Peer(String name, String state, Duration age, boolean drained, boolean knowsTurn, Optional<Status> status) {

        boolean isMember() {
            return !isAbsent(state);
        }

        private boolean is(Stage stage) {
            return status.filter(said -> said.stage() == stage).isPresent();
        }

        private boolean isStopping() {
            return state.equals("leaving") || is(Stage.STOPPING);
        }

        private boolean isToldToStop() {
            return isStopping() || is(Stage.WAITING) || is(Stage.YIELDING);
        }

        private boolean isReturning() {
            if (age.compareTo(RETURN_LIMIT) >= 0) {
                return false;
            }
            if (!isMember()) {
                return !drained;
            }
            return knowsTurn ? is(Stage.STARTING) : state.equals("joining") || state.equals("unreachable");
        }
    }

    static boolean isAbsent(String state) {
        return state.equals("stopped") || state.equals("down");
    }

    /** Returns why this node must wait; empty if it may take the turn. */
    Optional<String> obstacle() {
        return missingSafekeeper()
                .map("Safekeeper %s is away or has not caught up"::formatted)
                .or(() ->
                        others.stream().flatMap(peer -> obstacle(peer).stream()).findFirst());
    }

    private Optional<String> obstacle(Peer peer) {
        String node = "node " + peer.name();
        if (peer.isStopping()) {
            return Optional.of(node + " is stopping");
        }
        if (peer.knowsTurn() && peer.status().isEmpty()) {
            return Optional.of(node + " does not answer");
        }
        if (peer.isReturning()) {
            return Optional.of(node + " is not ready yet");
        }
        return isAhead(peer) ? Optional.of(node + " was told to stop earlier") : Optional.empty();
    }

    /** Both nodes compare the same two times, so they agree on the order even if their clocks differ. */
    private boolean isAhead(Peer peer) {
        if (!peer.is(Stage.WAITING)) {
            return false;
        }
        long other = peer.status().orElseThrow().toldAt();
        return other == toldAt ? peer.name().compareTo(name) < 0 : other < toldAt;
    }

    Optional<String> missingSafekeeper() {
        return group.stream()
                .filter(id -> lagging.contains(id)
                        || others.stream()
                                .flatMap(peer -> peer.status().stream())
                                .anyMatch(status -> status.lagging().contains(id)))
                .min(Comparator.naturalOrder());
    }

    boolean isAlone() {
        return others.stream().noneMatch(Peer::isMember);
    }

    boolean areAllToldToStop() {
        return others.stream().filter(Peer::isMember).allMatch(Peer::isToldToStop);
    }
}
