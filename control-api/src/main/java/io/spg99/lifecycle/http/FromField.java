package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.Source;
import io.spg99.storage.history.Preparation;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The field {@code from} of a request for a branch or a reset.
 *
 * @param database a name or an id, which may follow a tenant and a slash
 */
record FromField(Optional<String> database, Moment moment, boolean keepPasswords, Optional<Preparation> preparation) {

    static final String NAME = "from";
    static final String DATABASE = "from.database";
    static final String AT = "from.at";
    private static final String KEEP_PASSWORDS = "from.keep_passwords";

    private static final Pattern REFERENCE = Pattern.compile("(?:[\\w$-]{1,63}/)?[\\w$-]{1,63}");

    static final String REFERENCE_RULE = "must be the name or the id of a database";

    static Optional<FromField> read(JsonBody body) {
        return body.object(
                        NAME,
                        List.of(DATABASE, AT, KEEP_PASSWORDS, PrepareField.PREPARE, PrepareField.SCHEMA_ONLY),
                        "{\"database\": \"app\", \"at\": \"2h ago\"}")
                .map(from -> new FromField(
                        from.value(DATABASE, FromField::reference, REFERENCE_RULE),
                        moment(from, AT).orElse(Moment.NOW),
                        from.bool(KEEP_PASSWORDS).orElse(false),
                        PrepareField.read(from)));
    }

    /** Adds the script that the parent requires. It runs before anything that the request asks for. */
    FromField demanding(String script) {
        Preparation demand = new Preparation(Optional.of(script), false, Optional.empty());
        return new FromField(
                database,
                moment,
                keepPasswords,
                Optional.of(preparation.map(demand::orElse).orElse(demand)));
    }

    Copy copyOf(Source source) {
        return new Copy(source, keepPasswords).with(preparation);
    }

    static Optional<Moment> moment(JsonBody body, String field) {
        return body.value(field, text -> Moments.parse(text, Instant.now()), Moments.RULE);
    }

    static Optional<String> reference(String text) {
        return Optional.of(text).filter(REFERENCE.asMatchPredicate());
    }

    /** Returns the name or id without the tenant, and refuses another tenant than this one. */
    static String within(Tenant tenant, String reference, String field) {
        int slash = reference.indexOf('/');
        if (slash >= 0 && !List.of(tenant.name(), tenant.id()).contains(reference.substring(0, slash))) {
            throw ApiError.badField(
                    field,
                    "a branch and its parent are in the same tenant: name a database of \"" + tenant.name() + "\" in \""
                            + field + "\"");
        }
        return reference.substring(slash + 1);
    }

    /** Returns the name or id of the database, which must be there. */
    String databaseIn(Tenant tenant) {
        String reference = database.orElseThrow(() ->
                ApiError.badField(DATABASE, "field \"" + DATABASE + "\" is missing: name the database to branch"));
        return within(tenant, reference, DATABASE);
    }
}
