package io.spg99.lifecycle.database.history;

import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.preflight.PreflightFact;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Asks other nodes for what a move needs, because a move ends the writer before its seal. Its stages run outside the
 * actor.
 */
final class MoveProbe {

    /** This is shorter than the time after which a request is answered, so that the caller learns the cause. */
    private static final Duration LIMIT = Duration.ofSeconds(15);

    private MoveProbe() {}

    /**
     * @param build the build that the database moves to, if it changes
     * @param extensions those that the database is known to use. It is empty, and the Pageserver is not asked, for a move
     *     that an earlier incarnation of the actor has begun, because the Pageserver may then be starting too
     */
    static CompletionStage<List<PreflightFact>> facts(
            DatabaseContext actor, Existing database, Optional<String> build, Optional<List<String>> extensions) {
        CompletionStage<List<PreflightFact>> computes = build.isEmpty()
                ? CompletableFuture.completedStage(List.of())
                : actor.services().timelines().builds().thenApply(builds -> missing(build, "compute node", builds));
        Instant now = actor.now();
        return computes.thenCompose(facts -> facts.isEmpty() && extensions.isPresent()
                ? pageserver(actor, database.made(), build, extensions.get(), now)
                : CompletableFuture.completedStage(facts));
    }

    /** A listing reads the bucket on the Pageserver that will make the seal. */
    private static CompletionStage<List<PreflightFact>> pageserver(
            DatabaseContext actor, Base base, Optional<String> build, List<String> extensions, Instant now) {
        Optional<String> needed = build.or(() -> ImageKeys.buildOf(base.image()));
        return actor.histories()
                .commits(base.timeline(), now, Optional.empty(), 1)
                .thenApply(listed -> listed.builds()
                        .map(builds -> Stream.concat(
                                        missing(needed, "Pageserver of this database", builds.keySet()).stream(),
                                        build.stream()
                                                .flatMap(name ->
                                                        lacking(name, builds.getOrDefault(name, Set.of()), extensions)))
                                .toList())
                        .orElse(List.of()))
                .exceptionally(failure -> away(Outcome.why(Outcome.of(null, failure))))
                .toCompletableFuture()
                .completeOnTimeout(
                        away("no answer came within " + LIMIT.toSeconds() + " s"),
                        LIMIT.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    private static List<PreflightFact> missing(Optional<String> build, String holder, Set<String> builds) {
        return build
                .filter(name -> !builds.contains(name))
                .<PreflightFact>map(name -> new PreflightFact.MissingBuild(name, holder, builds))
                .stream()
                .toList();
    }

    /** @param available empty if the build's extensions are not known */
    private static Stream<PreflightFact> lacking(String build, Set<String> available, List<String> used) {
        return used.stream()
                .filter(name -> !available.isEmpty() && !available.contains(name))
                .map(name -> new PreflightFact.MissingExtension(name, build));
    }

    private static List<PreflightFact> away(String reason) {
        return List.of(
                new PreflightFact.BucketAway("the Pageserver cannot read the database in object storage: " + reason));
    }
}
