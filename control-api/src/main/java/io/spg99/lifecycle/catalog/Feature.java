package io.spg99.lifecycle.catalog;

import io.spg99.storage.postgres.PostgresMajor;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Says which format each feature needs. A setting of a database declares its format in {@code DatabaseSetting}. The
 * upgrades page lists the features for operators.
 *
 * @param name how an error names the feature to users
 */
public record Feature(String name, Format format) {

    public static final Feature HISTORY = new Feature("history, branches and restores", Format.V3);
    public static final Feature RESTORE_POINTS = new Feature("restore points", Format.V5);
    public static final Feature PREPARED_BRANCHES = new Feature("masked and schema-only branches", Format.V5);
    public static final Feature BRANCH_KEYS = new Feature("branch keys", Format.V5);
    public static final Feature REQUIRED_SCRIPTS = new Feature("required scripts", Format.V5);
    public static final Feature SECOND_GROUP = new Feature("a second Safekeeper group", Format.V6);
    public static final Feature RENAME = new Feature("renaming a database", Format.V7);
    public static final Feature DATABASES_BY_SQL = new Feature("the management of databases by SQL", Format.V7);
    public static final Feature UNDELETE = new Feature("undeleting a database", Format.V7);

    public static final Feature SHARED_ROLES = new Feature("shared roles", Format.V8);
    public static final Feature TENANT_LOCALE = new Feature("a tenant's locale", Format.V8);

    public static final Feature PATCHES = new Feature("patches in snapshots", Format.V9);
    public static final Feature POSTGRES_18 = new Feature("PostgreSQL 18", Format.V11);
    public static final Feature JOBS = new Feature("scheduled jobs", Format.V11);
    public static final Feature CHOSEN_BUILD = new Feature("the choice of a new database's build", Format.V11);

    public static final Feature CUT_LINEAGES = new Feature("cut lineages", Format.V12);

    /** It stores nothing that an older node cannot read, so it is only refused beside one, and records no version. */
    public static final Feature CANCELLATION = new Feature("the cancellation of operations", Format.V12);

    /** An older node would ignore the limit. It records no version either. */
    public static final Feature MAX_PAUSE = new Feature("max_pause", Format.V12);

    /** Beside an older node, the check of an upgrade has no trial, and that of a change of build fails. */
    public static final Feature TRIAL_CHECKS = new Feature("the trial of a check", Format.V12);

    /** An older node would drop the request. It records no version. */
    public static final Feature RESTART = new Feature("the restart of a database", Format.V14);

    public static final Feature SQL_LOGINS = new Feature("SQL logins that end", Format.V15);
    public static final Feature LIMITED_KEYS = new Feature("limited keys", Format.V15);
    public static final Feature GRANTS = new Feature("grants", Format.V15);

    /** A platform has it from its first start on, so it is recorded even beside an older node. */
    public static final Feature ENCRYPTION = new Feature("encrypted object storage", Format.V16);

    /** An older node reads WAL with the certificate of its PostgreSQL servers, so the Safekeepers must admit that. */
    public static final Feature NO_WAL_FOR_SERVERS = new Feature("refusing the servers' certificate", Format.V7);

    /** Returns what a timeline of this version needs, or empty if every release can run it. */
    public static Optional<Feature> of(PostgresMajor version) {
        return switch (version) {
            case V17 -> Optional.empty();
            case V18 -> Optional.of(POSTGRES_18);
        };
    }

    /**
     * Fails with a {@link CatalogConflict} while a node without the format is a member. Otherwise it raises the
     * catalog's version, which keeps such nodes out from then on. Call it before anything of the feature is stored.
     */
    public CompletionStage<Void> require(Catalog catalog, Function<Format, List<String>> membersWithout) {
        return UpgradeGate.require(name, () -> membersWithout.apply(format), () -> catalog.require(format));
    }
}
