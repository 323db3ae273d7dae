package io.spg99.storage.quorum;

import io.spg99.base.thread.Delay;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperDirectory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * Answers {@link QuorumCommand.Confirm}. The positions that Safekeepers report by themselves may be older than the
 * request, so it asks them again.
 *
 * <p>An acknowledged commit is on two Safekeepers, so the second highest of three new answers includes it, and a quorum
 * has that position already. Of two answers, only the higher one is sure to include it. That position may be on one
 * Safekeeper only, and the request is answered when the quorum position has reached it.
 *
 * <p>A prepared generation can wait long for its writer. Until then, its recovery LSN includes all commits.
 */
record Confirmations(
        ActorContext<QuorumCommand> context,
        TimelineId timeline,
        SafekeeperDirectory safekeepers,
        QuorumProtocol protocol) {

    /**
     * One round of answers.
     *
     * @param wanted the position that the first round has shown to include all commits; empty in that round
     */
    record Heard(
            QuorumCommand.Confirm request, int round, Optional<Lsn> wanted, List<SafekeeperReply.Position> positions)
            implements QuorumCommand.Private {}

    private static final Duration ANSWER_LIMIT = Duration.ofMillis(250);

    /** About the time of a Safekeeper's flush. It doubles with each round, because a bulk load leaves one far behind. */
    private static final long FIRST_PAUSE_MILLIS = 5;

    private static final int MOST_ROUNDS = 7;

    void onRequest(QuorumCommand.Confirm request) {
        if (protocol.position(request.generation()).isEmpty()) {
            request.replyTo().tell(Optional.empty());
        } else {
            await(askAll(), request, 1, Optional.empty());
        }
    }

    void onHeard(Heard heard) {
        heard.positions().forEach(protocol::onReply);
        QuorumCommand.Confirm request = heard.request();
        Optional<QuorumEvent.Advanced> known = protocol.position(request.generation());
        Optional<Lsn> wanted = heard.wanted().or(() -> coveringAllCommits(heard.positions(), request.generation()));
        if (known.isEmpty() || wanted.isEmpty()) {
            request.replyTo().tell(Optional.empty());
        } else if (!known.get().end().isBefore(wanted.get())) {
            request.replyTo().tell(known.map(wal -> silentLast(wal, heard.positions())));
        } else if (heard.round() < MOST_ROUNDS) {
            Delay pause = Delay.ofMillis(FIRST_PAUSE_MILLIS << (heard.round() - 1));
            await(pause.then(this::askAll), request, heard.round() + 1, wanted);
        } else {
            request.replyTo().tell(Optional.empty());
        }
    }

    /** A Safekeeper that has stopped may have all the WAL. A reader would wait for seconds before it tries the next. */
    private static QuorumEvent.Advanced silentLast(QuorumEvent.Advanced wal, List<SafekeeperReply.Position> answers) {
        List<SafekeeperId> answered =
                answers.stream().map(SafekeeperReply.Position::safekeeper).toList();
        List<WalSource> sources = wal.sources().stream()
                .sorted(Comparator.comparing(source -> !answered.contains(source.safekeeper())))
                .toList();
        return new QuorumEvent.Advanced(wal.generation(), wal.history(), wal.end(), sources, wal.over(), false);
    }

    private Optional<Lsn> coveringAllCommits(List<SafekeeperReply.Position> positions, int generation) {
        if (positions.size() < SafekeeperId.QUORUM) {
            return Optional.empty();
        }
        // WAL of an earlier generation is either before this generation's beginning, or no part of its history.
        List<Lsn> highestFirst = positions.stream()
                .filter(position -> position.generation() == generation)
                .map(SafekeeperReply.Position::flushed)
                .sorted(Comparator.reverseOrder())
                .toList();
        // A new Safekeeper may still lack a commit that the one it replaces has acknowledged.
        boolean allAnswered = highestFirst.size() == SafekeeperId.ALL.size() && !protocol.hasReplacedSafekeeper();
        return Optional.of(
                allAnswered
                        ? highestFirst.get(SafekeeperId.QUORUM - 1)
                        : highestFirst.stream().findFirst().orElse(Lsn.ZERO));
    }

    private void await(
            CompletionStage<List<SafekeeperReply.Position>> answers,
            QuorumCommand.Confirm request,
            int round,
            Optional<Lsn> wanted) {
        context.pipeToSelf(
                answers,
                (positions, failure) -> new Heard(request, round, wanted, positions == null ? List.of() : positions));
    }

    /** Asks all Safekeepers for their positions. Any thread may call it. */
    private CompletionStage<List<SafekeeperReply.Position>> askAll() {
        return askAll(ANSWER_LIMIT);
    }

    /** Returns the positions of the Safekeepers that answer in time. */
    CompletionStage<List<SafekeeperReply.Position>> askAll(Duration limit) {
        Scheduler scheduler = context.getSystem().scheduler();
        List<CompletableFuture<Optional<SafekeeperReply.Position>>> answers = safekeepers.reachable().values().stream()
                .map(safekeeper -> AskPattern.<SafekeeperCommand, SafekeeperReply>ask(
                                safekeeper,
                                replyTo -> new SafekeeperCommand.GetPosition(timeline, replyTo),
                                limit,
                                scheduler)
                        .handle((reply, failure) -> reply instanceof SafekeeperReply.Position position
                                ? Optional.of(position)
                                : Optional.<SafekeeperReply.Position>empty())
                        .toCompletableFuture())
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(all -> answers.stream()
                        .flatMap(answer -> answer.resultNow().stream())
                        .toList());
    }
}
