package io.spg99.server.compute;

import io.spg99.postgres.LogNames;
import io.spg99.postgres.MissingBuildException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds out whether one drain of this node has finished, or why it cannot. Sleeping databases count too, if only this
 * node has their build, because they would wake here. Any thread may call it, and no call blocks.
 */
public final class DrainCheck {

    private static final Duration CATALOG_INTERVAL = Duration.ofSeconds(5);

    /** The extra time that databases get for their move after the drain's timeout. */
    private static final Duration LAST_MOVES = Duration.ofSeconds(30);

    private static final int MOST_NAMED = 3;

    /** @param obstacle the cause and what to do; empty while the drain proceeds, and when it has finished */
    public record Result(boolean finished, Optional<String> obstacle) {
        static final Result FINISHED = new Result(true, Optional.empty());
        public static final Result PROCEEDING = new Result(false, Optional.empty());

        static Result blocked(String obstacle) {
            return new Result(false, Optional.of(obstacle));
        }
    }

    /**
     * @param awake          the IDs of the awake databases that depend on this node
     * @param hasOpenPeer    whether another node takes databases
     * @param buildsOnlyHere the builds that no such node has
     * @param withoutRoom the awake databases for which no such node has memory
     */
    record Facts(Set<String> awake, boolean hasOpenPeer, Set<String> buildsOnlyHere, Set<String> withoutRoom) {}

    private final Supplier<CompletionStage<Set<String>>> catalog;
    private final Duration limit;

    /** The time since which the databases have had a node to move to. */
    private Instant movingSince;

    private Instant nextQuery = Instant.MIN;
    private boolean queryFailed;

    /** Empty until the catalog has answered. */
    private Optional<Set<String>> usedBuilds = Optional.empty();

    /** @param catalog returns the builds of all databases */
    DrainCheck(Supplier<CompletionStage<Set<String>>> catalog, Duration patience, Instant now) {
        this.catalog = catalog;
        this.limit = patience.plus(LAST_MOVES);
        this.movingSince = now;
    }

    synchronized Result check(Facts facts, Instant now) {
        Optional<Result> byPeers = facts.hasOpenPeer()
                ? checkBuilds(facts.buildsOnlyHere(), now).or(() -> checkRoom(facts))
                : checkAlone(facts);
        if (byPeers.isPresent()) {
            movingSince = now;
            return byPeers.get();
        }
        if (facts.awake().isEmpty()) {
            movingSince = now;
            return Result.FINISHED;
        }
        if (now.isBefore(movingSince.plus(limit))) {
            return Result.PROCEEDING;
        }

        return Result.blocked(("its databases have not all moved within %d s, for example %s: 'spg99 db show' prints"
                        + " the cause as last_error or scale_failure_reason, and 'spg99 db stop' ends a writer")
                .formatted(limit.toSeconds(), some(facts.awake())));
    }

    /** Commands take a database's name, which a node knows while the database is awake there. */
    private static String some(Set<String> databaseIds) {
        return databaseIds.stream()
                .map(id -> LogNames.of(id).orElse(id))
                .sorted()
                .limit(MOST_NAMED)
                .collect(Collectors.joining(", "));
    }

    private static Optional<Result> checkRoom(Facts facts) {
        return facts.withoutRoom().isEmpty()
                ? Optional.empty()
                : Optional.of(Result.blocked(
                        "no other compute node has memory for its databases, for example %s: add a node, or stop databases"
                                .formatted(some(facts.withoutRoom()))));
    }

    private static Optional<Result> checkAlone(Facts facts) {
        return facts.awake().isEmpty()
                ? Optional.empty()
                : Optional.of(Result.blocked("no other compute node takes databases: start or undrain one"));
    }

    private Optional<Result> checkBuilds(Set<String> onlyHere, Instant now) {
        if (onlyHere.isEmpty()) {
            usedBuilds = Optional.empty();
            return Optional.empty();
        }
        if (!now.isBefore(nextQuery)) {
            nextQuery = Instant.MAX;
            catalog.get().whenComplete((used, failure) -> onAnswer(Optional.ofNullable(used), now));
        }
        if (usedBuilds.isEmpty()) {
            return Optional.of(
                    queryFailed
                            ? Result.blocked("the catalog does not say whether a database needs a PostgreSQL build"
                                    + " that only this node has: see 'spg99 status'")
                            : Result.PROCEEDING);
        }
        return onlyHere.stream()
                .filter(usedBuilds.get()::contains)
                .findFirst()
                .map(build -> Result.blocked(("a database needs the PostgreSQL build %s, and no node that takes"
                                + " databases has it: run '%s' on another compute node, or move the"
                                + " database with 'spg99 db set --postgres-build'")
                        .formatted(build, MissingBuildException.command(build))));
    }

    private synchronized void onAnswer(Optional<Set<String>> used, Instant askedAt) {
        queryFailed = used.isEmpty();
        usedBuilds = used.or(() -> usedBuilds);
        nextQuery = askedAt.plus(CATALOG_INTERVAL);
    }
}
