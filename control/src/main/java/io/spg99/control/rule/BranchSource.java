package io.spg99.control.rule;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.PreparedView;
import io.spg99.storage.history.Preparation;
import java.util.List;
import java.util.Optional;

/**
 * What a branch or a reset copies.
 *
 * @param database a name or an id, which may follow a tenant and a slash
 * @param namesMoment false if the request has no moment, so that a branch waits for a {@code MigrationPoint}
 */
public record BranchSource(
        Optional<String> database,
        Moment moment,
        boolean keepPasswords,
        Optional<Preparation> preparation,
        boolean namesMoment) {

    public static final String NAME = "from";
    public static final String DATABASE = "from.database";
    public static final String AT = "from.at";

    /** Adds the script that the parent requires. It runs before anything that the request asks for. */
    BranchSource demanding(String script) {
        Preparation demand = new Preparation(Optional.of(script), false, Optional.empty());
        return new BranchSource(
                database,
                moment,
                keepPasswords,
                Optional.of(preparation.map(demand::orElse).orElse(demand)),
                namesMoment);
    }

    /** A request's script runs as the owner, so it could change rows or create a role with a password. */
    public void requireMayPrepare(ApiKey key) {
        if (preparation.flatMap(Preparation::script).isPresent()) {
            SqlNeed.OWNER.requireOfLimited(key, "a script for the branch");
        }
    }

    public Copy copyOf(LocatedMoment source) {
        return new Copy(source, keepPasswords).with(preparation);
    }

    /** Returns the name or id without the tenant, and refuses another tenant than this one. */
    public static String within(Tenant tenant, String reference, String field) {
        int slash = reference.indexOf('/');
        if (slash >= 0 && !List.of(tenant.name(), tenant.id()).contains(reference.substring(0, slash))) {
            throw Refused.badField(
                    field,
                    "a branch and its parent are in the same tenant: name a database of \"" + tenant.name() + "\" in \""
                            + field + "\"");
        }
        return reference.substring(slash + 1);
    }

    /** Returns the name or id of the database, which must be there. */
    String databaseIn(Tenant tenant) {
        String reference = database.orElseThrow(
                () -> Refused.badField(DATABASE, "field \"" + DATABASE + "\" is missing: name the database to branch"));
        return within(tenant, reference, DATABASE);
    }

    /** A repeated request must not get the DSN of a branch that lacks the masking which it asks for. */
    void requireSamePreparation(DatabaseView existing) {
        Optional<PreparedView> has = existing.history().prepared();
        preparation.map(PreparedView::of).ifPresent(wanted -> {
            boolean hasRows =
                    wanted.schemaOnly() && has.filter(PreparedView::schemaOnly).isEmpty();
            boolean hasOtherScript = wanted.prepareSha256().isPresent()
                    && !wanted.prepareSha256().equals(has.flatMap(PreparedView::prepareSha256));
            if (hasRows || hasOtherScript) {
                throw Refused.conflict("\"" + existing.name() + "\" already exists, and was not prepared in this way: "
                        + (has.isPresent()
                                ? "reset it with the same \"from\", or delete it first"
                                : "delete it first"));
            }
        });
    }
}
