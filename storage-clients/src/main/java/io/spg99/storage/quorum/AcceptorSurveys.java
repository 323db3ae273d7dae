package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Position;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Says which acceptors would store a writer's WAL if it arrived, and notices one that stays behind the others. */
final class AcceptorSurveys {

    /** An acceptor that stands still for this many polls is reported. A restart of its node takes fewer. */
    static final int POLLS_BEHIND = 30;

    private record Standstill(Lsn flushed, int polls) {}

    private final Proposer proposer;
    private final Map<SafekeeperId, Standstill> behind = new HashMap<>();

    /** The missing acceptors that were last reported to the owner. */
    private List<SafekeeperId> missing = List.of();

    AcceptorSurveys(Proposer proposer) {
        this.proposer = proposer;
    }

    /** Runs when another writer is followed. */
    void forget() {
        behind.clear();
        missing = List.of();
    }

    /** @param answers to a request that was sent to all acceptors a moment ago */
    QuorumEvent.Surveyed survey(List<Position> answers) {
        Map<SafekeeperId, Lsn> received = new HashMap<>();
        Map<SafekeeperId, String> unable = new HashMap<>();
        for (SafekeeperId seat : SafekeeperId.ALL) {
            Acceptor acceptor = proposer.acceptors.get(seat);
            Position answer = answers.stream()
                    .filter(position -> position.safekeeper().equals(acceptor.store()))
                    .findAny()
                    .orElse(null);
            if (answer != null) {
                received.put(seat, Objects.requireNonNullElse(answer.arriving(), answer.flushed()));
            }
            obstacle(acceptor, answer).ifPresent(text -> unable.put(seat, text));
        }
        return new QuorumEvent.Surveyed(proposer.generation(), received, unable);
    }

    private Optional<String> obstacle(Acceptor acceptor, @Nullable Position answer) {
        if (answer == null) {
            return Optional.of("does not answer");
        }
        if (answer.full()) {
            return Optional.of("is full");
        }
        if (answer.stalled()) {
            return Optional.of("waits for its disk or a peer");
        }
        return acceptor.isEstablished() && acceptor.strandedAt() == null && answer.promised() == proposer.generation()
                ? Optional.empty()
                : Optional.of("lacks earlier WAL");
    }

    /** Runs at each poll of a followed writer. An acceptor that catches up is not missing, however far behind it is. */
    void onPoll(Lsn generationStart) {
        for (SafekeeperId seat : SafekeeperId.ALL) {
            Lsn flushed = proposer.acceptors.get(seat).flushedOr(generationStart);
            Standstill before = behind.remove(seat);
            if (flushed.isBefore(proposer.quorumPosition())) {
                int polls = before != null && before.flushed().equals(flushed) ? before.polls() + 1 : 0;
                behind.put(seat, new Standstill(flushed, Math.min(polls, POLLS_BEHIND)));
            }
        }
        List<SafekeeperId> now = SafekeeperId.ALL.stream()
                .filter(seat -> behind.containsKey(seat) && behind.get(seat).polls() == POLLS_BEHIND)
                .toList();
        if (!now.equals(missing)) {
            missing = now;
            proposer.owner.tell(new QuorumEvent.Missing(proposer.generation(), now));
        }
    }
}
