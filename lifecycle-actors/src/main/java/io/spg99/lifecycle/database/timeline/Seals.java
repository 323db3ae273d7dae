package io.spg99.lifecycle.database.timeline;

import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.SharedLogins;
import io.spg99.storage.safekeeper.TimelineBase;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * Asks for the seal of a timeline, and gives the catalog its logins. If the seal has not stored the logins, only the
 * first writer can send them. Each method can be repeated, and its stages run outside the actor.
 */
public final class Seals {

    private Seals() {}

    /** @param loginsOf the id of the database whose logins the new ones are compared with; empty to compare none */
    public static CompletionStage<SealResult> make(
            DatabaseContext actor, SealRequest request, Optional<String> loginsOf) {
        Optional<String> compared = loginsOf.filter(id -> request.contents() != SealRequest.Contents.BRANCH);
        return actor.histories().seal(request).thenCompose(answer -> switch (answer) {
            case HistoryAnswer.SealRefused refused ->
                CompletableFuture.completedStage(new SealResult.Refused(refused.reason()));
            case HistoryAnswer.SealMade made ->
                compared.map(id -> compare(actor, made.sealed(), id, request.contents()))
                        .orElseGet(() -> CompletableFuture.completedStage(
                                result(actor, made.sealed(), List.of(), List.of(), false)));
        });
    }

    /** Deletes the timeline, which makes a Pageserver end its seal. It does not wait, and ignores a failure. */
    public static void stop(DatabaseContext actor, TimelineId timeline) {
        var _ = Outcome.attempt(() -> actor.services().timelines().delete(timeline));
    }

    /**
     * Adds the present logins of the parent's shared roles to the request for a branch with passwords. A parent that sleeps
     * may still have a role that was dropped or locked, or its old password. Other requests stay the same.
     */
    public static CompletionStage<SealRequest> withSharedLogins(
            DatabaseContext actor, SealRequest request, Optional<String> parentId) {
        if (request.contents() != SealRequest.Contents.BRANCH_WITH_PASSWORDS) {
            return CompletableFuture.completedStage(request);
        }
        return actor.services()
                .catalog()
                .sharedLoginsByIdOf(parentId.orElseThrow())
                .thenApply(
                        shared -> shared.map(byId -> withShared(request, byId)).orElse(request));
    }

    /** The passwords that the request has already take precedence. */
    private static SealRequest withShared(SealRequest request, Map<String, Login> shared) {
        Map<String, RoleLogin> byId = new HashMap<>();
        shared.forEach((id, login) -> byId.put(id, roleLogin(login)));
        List<RoleLogin> passwords = new ArrayList<>(request.passwords());
        Set<String> own = passwords.stream().map(RoleLogin::role).collect(Collectors.toSet());
        List<Map.Entry<String, RoleLogin>> sent = byId.entrySet().stream()
                .filter(role -> !own.contains(role.getValue().role()))
                .sorted(Comparator.comparing(role -> role.getValue().role()))
                .limit(SealRequest.MOST_PASSWORDS - passwords.size())
                .toList();
        // These come first, because a renamed role still has its old name there, under which it may have an own
        // password.
        passwords.addAll(0, sent.stream().map(Map.Entry::getValue).toList());
        Map<String, String> ids =
                sent.stream().collect(Collectors.toMap(role -> role.getValue().role(), Map.Entry::getKey));
        return request.withPasswords(passwords).withShared(new SharedLogins(SharedLogins.digestOf(byId), ids));
    }

    /** Adds the roles that can log in now, and cannot on the sealed timeline. */
    public static CompletionStage<SealResult> withMissingLogins(
            DatabaseContext actor, SealRequest request, SealResult result) {
        if (!(result instanceof SealResult.Made made)) {
            return CompletableFuture.completedStage(result);
        }
        return actor.services().catalog().loginsOf(actor.id()).thenCompose(before -> {
            if (before.isEmpty()) {
                return CompletableFuture.completedStage(result);
            }
            List<RoleLogin> known = before.stream().map(Seals::roleLogin).toList();
            return logins(actor, made.sealed().base())
                    .thenApply(after -> after.map(kept -> request.contents().isBranch() ? kept : withoutEnds(kept)))
                    .thenApply(after -> after.map(kept -> BroughtBack.missing(known, kept, actor.now())))
                    .thenApply(missing ->
                            new SealResult.Made(made.sealed(), made.broughtBack(), missing.orElse(List.of()), false));
        });
    }

    /** A restored role gets its present {@code VALID UNTIL}, so the earlier one does not matter. */
    private static List<RoleLogin> withoutEnds(List<RoleLogin> logins) {
        return logins.stream()
                .map(login -> new RoleLogin(login.role(), login.verifier(), Optional.empty()))
                .toList();
    }

    /** Adds whether the database or its source has scheduled jobs. */
    public static CompletionStage<SealResult> withJobs(
            DatabaseContext actor, SealResult result, Optional<String> source) {
        if (!(result instanceof SealResult.Made made)) {
            return CompletableFuture.completedStage(result);
        }
        return actor.services()
                .catalog()
                .hasJobs(List.of(actor.id(), source.orElse(actor.id())))
                .thenApply(has -> new SealResult.Made(made.sealed(), made.broughtBack(), made.missingLogins(), has));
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

    /** A role that stays shared has its present password on every timeline, so nothing brings it back. */
    private static CompletionStage<SealResult> compare(
            DatabaseContext actor, Sealed sealed, String databaseId, SealRequest.Contents contents) {
        DatabaseCatalog catalog = actor.services().catalog();
        boolean restores = contents == SealRequest.Contents.UNCHANGED;
        return catalog.sharedLoginsOf(databaseId).thenCompose(shared -> {
            Set<String> stayShared = contents == SealRequest.Contents.BRANCH_WITH_PASSWORDS
                    ? Set.of()
                    : shared.stream().map(Login::role).collect(Collectors.toSet());
            return logins(actor, sealed.base())
                    .thenCombine(
                            restores ? catalog.keptLoginsOf(databaseId) : catalog.loginsOf(databaseId),
                            (after, own) -> result(
                                    actor,
                                    sealed,
                                    Stream.concat(own.stream(), shared.stream()).toList(),
                                    after.orElse(List.of()).stream()
                                            .filter(login -> !stayShared.contains(login.role()))
                                            .toList(),
                                    restores));
        });
    }

    private static SealResult result(
            DatabaseContext actor, Sealed sealed, List<Login> before, List<RoleLogin> after, boolean restores) {
        List<RoleLogin> known = before.stream().map(Seals::roleLogin).toList();
        List<String> prepared = sealed.preparedTransactions();
        return new SealResult.Made(
                sealed,
                restores
                        ? BroughtBack.byRestore(known, after, prepared)
                        : BroughtBack.of(known, after, prepared, actor.now()),
                List.of(),
                false);
    }

    /**
     * Gives the catalog the logins of the database's new timeline, on which no writer has run. After a restore, the
     * catalog keeps the present ones. Nothing can change those any more, because the former writer has ended.
     *
     * <p>If the new timeline's logins are not known, the catalog removes all. A role that has to wait does less harm than
     * a password that should not work.
     */
    public static CompletionStage<Done> publishLogins(DatabaseContext actor, Existing database) {
        DatabaseCatalog catalog = actor.services().catalog();
        String id = database.spec().databaseId();
        List<Timelines.Former> former = database.timelines().former();
        boolean restored = !former.isEmpty() && former.getLast().replacement().kind() == Replacement.Kind.RESTORE;
        String source = former.isEmpty()
                ? database.spec().from().orElseThrow().source().databaseId()
                : former.getLast().replacement().databaseId();
        return logins(actor, database.made().timeline())
                .thenApply(logins ->
                        logins.orElse(List.of()).stream().map(Login::of).toList())
                .thenCompose(logins ->
                        restored ? catalog.keepLogins(id, logins) : catalog.replaceLogins(id, source, logins));
    }
}
