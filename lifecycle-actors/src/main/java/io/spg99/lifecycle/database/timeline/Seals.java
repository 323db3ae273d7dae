package io.spg99.lifecycle.database.timeline;

import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.safekeeper.TimelineBase;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * Has a timeline sealed, and gives the catalog its logins. If the seal has not stored the logins, only the first writer
 * can send them. Each method can be repeated, and its stages run outside the actor.
 */
public final class Seals {

    private Seals() {}

    /** @param loginsOf the id of the database whose logins the new ones are compared with; empty to compare none */
    public static CompletionStage<SealResult> make(
            DatabaseContext actor, SealRequest request, Optional<String> loginsOf) {
        Optional<String> compared = loginsOf.filter(id -> request.contents() != SealRequest.Contents.BRANCH);
        return compared.map(actor.services().catalog()::sharedLoginsOf)
                .orElseGet(() -> CompletableFuture.completedStage(List.of()))
                .thenCompose(shared -> actor.histories()
                        .seal(withSharedPasswords(request, shared))
                        .thenCompose(answer -> switch (answer) {
                            case HistoryAnswer.SealRefused refused ->
                                CompletableFuture.completedStage(new SealResult.Refused(refused.reason()));
                            case HistoryAnswer.SealMade made ->
                                compared.map(id -> compare(actor, made.sealed(), id, shared))
                                        .orElseGet(() -> CompletableFuture.completedStage(
                                                result(actor, made.sealed(), List.of(), List.of())));
                        }));
    }

    /** A parent that sleeps may still have a shared role's old password. */
    private static SealRequest withSharedPasswords(SealRequest request, List<Login> shared) {
        if (request.contents() != SealRequest.Contents.BRANCH_WITH_PASSWORDS || shared.isEmpty()) {
            return request;
        }
        return request.withPasswords(
                Stream.concat(request.passwords().stream(), shared.stream().map(Seals::roleLogin))
                        .limit(SealRequest.MOST_PASSWORDS)
                        .toList());
    }

    /** Adds the roles that can log in now, and cannot on the sealed timeline. */
    public static CompletionStage<SealResult> withMissingLogins(DatabaseContext actor, SealResult result) {
        if (!(result instanceof SealResult.Made made)) {
            return CompletableFuture.completedStage(result);
        }
        return actor.services().catalog().loginsOf(actor.id()).thenCompose(before -> {
            if (before.isEmpty()) {
                return CompletableFuture.completedStage(result);
            }
            List<RoleLogin> known = before.stream().map(Seals::roleLogin).toList();
            return logins(actor, made.sealed().base())
                    .thenApply(after -> after.map(kept -> BroughtBack.missing(known, kept, actor.now())))
                    .thenApply(missing ->
                            new SealResult.Made(made.sealed(), made.broughtBack(), missing.orElse(List.of())));
        });
    }

    private static CompletionStage<Optional<List<RoleLogin>>> logins(DatabaseContext actor, TimelineBase base) {
        return actor.services().timelines().logins(base.timeline());
    }

    /** Adds the passwords that were set in the database to the request for its reset. Other requests stay the same. */
    public static CompletionStage<SealRequest> keepingOwnPasswords(DatabaseContext actor, SealRequest request) {
        if (!request.contents().isBranch()) {
            return CompletableFuture.completedStage(request);
        }
        return actor.services()
                .catalog()
                .ownLoginsOf(request.owner().databaseId())
                .thenApply(own -> request.withPasswords(own.stream()
                        .limit(SealRequest.MOST_PASSWORDS)
                        .map(Seals::roleLogin)
                        .toList()));
    }

    private static RoleLogin roleLogin(Login login) {
        return new RoleLogin(login.role(), login.verifier(), login.validUntil());
    }

    /** A shared role has its present password on every timeline, so nothing brings it back. */
    private static CompletionStage<SealResult> compare(
            DatabaseContext actor, Sealed sealed, String databaseId, List<Login> shared) {
        Set<String> names = shared.stream().map(Login::role).collect(Collectors.toSet());
        return logins(actor, sealed.base())
                .thenCombine(
                        actor.services().catalog().loginsOf(databaseId),
                        (after, before) -> result(
                                actor,
                                sealed,
                                before,
                                after.orElse(List.of()).stream()
                                        .filter(login -> !names.contains(login.role()))
                                        .toList()));
    }

    private static SealResult result(DatabaseContext actor, Sealed sealed, List<Login> before, List<RoleLogin> after) {
        List<RoleLogin> known = before.stream().map(Seals::roleLogin).toList();
        return new SealResult.Made(sealed, BroughtBack.of(known, after, sealed.preparedTransactions(), actor.now()));
    }

    /**
     * Replaces the catalog's logins with those of the database's new timeline, on which no writer has run. If they are
     * not known it removes all, because a role that has to wait does less harm than a password that should not work.
     */
    public static CompletionStage<Done> publishLogins(DatabaseContext actor, Existing database) {
        return logins(actor, database.made().timeline())
                .thenApply(logins ->
                        logins.orElse(List.of()).stream().map(Login::of).toList())
                .thenCompose(logins ->
                        actor.services().catalog().replaceLogins(database.spec().databaseId(), logins));
    }
}
