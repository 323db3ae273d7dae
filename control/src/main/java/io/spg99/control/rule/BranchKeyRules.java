package io.spg99.control.rule;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.KeyBranches;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Rule.Trait;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * What a branch key may do in the operations that admit it, and what may be copied into its branches. Other keys pass
 * the checks, except for {@link #forReset}.
 */
public record BranchKeyRules(KeyBranches keyBranches, AllowedAddressRows addresses) {

    /** These keys may use only these fields, and the settings whose declarations allow it. */
    private static final Set<String> FIELDS =
            Set.of("name", "start_immediately", "initial_scale", BranchSource.NAME, "expires_in", "sql", "challenge");

    /** @param action completes "it cannot" */
    public static Refused refusal(ApiKey key, String action) {
        return Refused.forbidden(
                "this API key only manages its own branches of \"%s\", so it cannot %s"
                        .formatted(key.parent().orElseThrow().name(), action),
                Map.of("scope", key.scope().word()));
    }

    /** @param field as the API names it */
    public static void requireField(ApiKey key, String field) {
        boolean allowed = DatabaseSetting.named(field)
                .map(setting -> setting.is(Trait.FOR_BRANCH_KEYS))
                .orElse(FIELDS.contains(field));
        if (key.isBranchKey() && !allowed) {
            throw refusal(key, "use field \"" + field + "\"").mentioning(field);
        }
    }

    public static void requireSettings(ApiKey key, Set<DatabaseSetting> settings) {
        settings.forEach(setting -> requireField(key, setting.field()));
    }

    /** Returns the database if the key sees it. Fails with 403 for the key's parent. */
    CompletionStage<Optional<DatabaseRow>> visible(ApiKey key, Optional<DatabaseRow> row) {
        if (!key.isBranchKey() || row.isEmpty()) {
            return CompletableFuture.completedStage(row);
        }
        String id = row.get().spec().databaseId();
        if (key.hasParent(id)) {
            return CompletableFuture.failedStage(refusal(key, "read or change that database itself"));
        }
        return keyBranches
                .find(id)
                .thenApply(
                        branch -> branch.filter(found -> found.belongsTo(key)).flatMap(own -> row));
    }

    /** Fails with 403 if the key's branch lacks the script that its parent requires now. */
    public CompletionStage<Void> requireCurrent(ApiKey key, DatabaseRow row) {
        if (!key.isBranchKey()) {
            return CompletableFuture.completedStage(null);
        }
        return keyBranches.find(row.spec().databaseId()).thenAccept(branch -> {
            if (branch.orElseThrow(Refused::noDatabase).isOutdated()) {
                throw Refused.forbidden(
                        "\"" + row.spec().name() + "\" was not prepared with the script that its parent now requires:"
                                + " reset the branch, or delete it",
                        Map.of());
            }
        });
    }

    /** Returns the database if the key may read its schema. A script may remove secrets from the parent's schema. */
    public CompletionStage<Optional<DatabaseRow>> comparable(ApiKey key, Optional<DatabaseRow> row) {
        Optional<String> parentId = row.map(found -> found.spec().databaseId()).filter(key::hasParent);
        if (parentId.isEmpty()) {
            return visible(key, row)
                    .thenCompose(seen -> seen.isEmpty()
                            ? CompletableFuture.completedStage(seen)
                            : requireCurrent(key, seen.get()).thenApply(current -> seen));
        }
        return keyBranches.requiredScript(parentId.get()).thenApply(script -> {
            if (script.isPresent()) {
                throw refusal(
                        key, "read that database's schema without the required script: compare with a new branch");
            }
            return row;
        });
    }

    /** Checks a request for a branch, and returns {@code from} with the required script, if there is one. */
    public CompletionStage<BranchSource> forBranch(ApiKey key, DatabaseRow source, BranchSource from) {
        return key.isBranchKey()
                ? forKeysBranch(
                        HistoryAction.BRANCH,
                        PreflightChecks.ofKey(key),
                        "",
                        key.hasParent(source.spec().databaseId()),
                        source,
                        from)
                : CompletableFuture.completedStage(from);
    }

    /**
     * Does the same for a reset. The rule applies to every key, because the holder of the branch key can read the
     * result.
     */
    public CompletionStage<BranchSource> forReset(
            ApiKey key, DatabaseRow target, DatabaseRow source, BranchSource from) {
        String targetId = target.spec().databaseId();
        String sourceId = source.spec().databaseId();
        if (sourceId.equals(targetId)) {
            return forBranch(key, source, from);
        }
        List<PreflightFact> rights = PreflightChecks.ofKey(key);
        PreflightChecks.require(HistoryAction.RESET, rights);
        if (!key.isBranchKey()) {
            // The holder may know the target's password. Unlike other keys, a limited one cannot read by can_create_db.
            SqlNeed.READING_ALL.requireOfLimited(key, "a reset from another database");
        }
        return keyBranches
                .find(targetId)
                .thenCompose(branch -> branch.isEmpty()
                        ? CompletableFuture.completedStage(from)
                        : forKeysBranch(
                                HistoryAction.RESET,
                                rights,
                                target.spec().name(),
                                branch.get().parentId().equals(sourceId),
                                source,
                                from))
                .thenCompose(checked -> key.isBranchKey()
                        ? inheritAddresses(sourceId, targetId).thenApply(done -> checked)
                        : CompletableFuture.completedStage(checked));
    }

    /**
     * Gives a branch its parent's allowed addresses. A branch that is older than the parent's list would otherwise show
     * the parent's present rows to any address.
     */
    private CompletionStage<Done> inheritAddresses(String parentId, String branchId) {
        return addresses
                .of(parentId)
                .thenCompose(allowed -> allowed.isEmpty()
                        ? CompletableFuture.completedStage(Done.getInstance())
                        : addresses.set(branchId, allowed));
    }

    private CompletionStage<BranchSource> forKeysBranch(
            HistoryAction action,
            List<PreflightFact> rights,
            String branch,
            boolean fromParent,
            DatabaseRow source,
            BranchSource from) {
        return keyBranches.requiredScript(source.spec().databaseId()).thenApply(script -> {
            List<PreflightFact> facts = new ArrayList<>(rights);
            facts.add(new PreflightFact.KeysBranch(branch));
            if (!fromParent) {
                facts.add(PreflightFact.Plain.FOREIGN_SOURCE);
            } else if (script.isPresent()) {
                facts.add(new PreflightFact.RequiredScript(source.spec().name()));
            }
            if (from.keepPasswords()) {
                facts.add(PreflightFact.Plain.KEEPS_PASSWORDS);
            }
            if (!from.moment().equals(Moment.NOW)) {
                facts.add(PreflightFact.Plain.EARLIER_MOMENT);
            }
            PreflightChecks.require(action, facts);
            return script.map(from::demanding).orElse(from);
        });
    }
}
