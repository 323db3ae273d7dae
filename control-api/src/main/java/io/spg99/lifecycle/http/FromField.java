package io.spg99.lifecycle.http;

import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.operation.From;
import io.spg99.storage.time.ClusterClock;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the field {@code from} of a request for a branch or a reset. */
final class FromField {

    private static final String KEEP_PASSWORDS = "from.keep_passwords";

    private static final Pattern REFERENCE = Pattern.compile("(?:[\\w$-]{1,63}/)?[\\w$-]{1,63}");

    static final String REFERENCE_RULE = "must be the name or the id of a database";

    private FromField() {}

    static Optional<From> read(JsonBody body) {
        return body.object(
                        From.NAME,
                        List.of(From.DATABASE, From.AT, KEEP_PASSWORDS, PrepareField.PREPARE, PrepareField.SCHEMA_ONLY),
                        "{\"database\": \"app\", \"at\": \"2h ago\"}")
                .map(from -> new From(
                        from.value(From.DATABASE, FromField::reference, REFERENCE_RULE),
                        moment(from, From.AT).orElse(Moment.NOW),
                        from.bool(KEEP_PASSWORDS).orElse(false),
                        PrepareField.read(from),
                        moment(from, From.AT).isPresent()));
    }

    static Optional<Moment> moment(JsonBody body, String field) {
        return body.value(field, text -> Moments.parse(text, ClusterClock.now()), Moments.RULE);
    }

    static Optional<String> reference(String text) {
        return Optional.of(text).filter(REFERENCE.asMatchPredicate());
    }
}
