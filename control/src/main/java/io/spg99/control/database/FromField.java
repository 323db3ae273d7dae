package io.spg99.control.database;

import io.spg99.base.time.ClusterClock;
import io.spg99.control.http.JsonBody;
import io.spg99.control.rule.BranchSource;
import io.spg99.lifecycle.model.Moment;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the field {@code from} of a request for a branch or a reset. */
public final class FromField {

    private static final String KEEP_PASSWORDS = "from.keep_passwords";

    private static final Pattern REFERENCE = Pattern.compile("(?:[\\w$-]{1,63}/)?[\\w$-]{1,63}");

    public static final String REFERENCE_RULE = "must be the name or the id of a database";

    private FromField() {}

    public static Optional<BranchSource> read(JsonBody body) {
        return body.object(
                        BranchSource.NAME,
                        List.of(
                                BranchSource.DATABASE,
                                BranchSource.AT,
                                KEEP_PASSWORDS,
                                PrepareField.PREPARE,
                                PrepareField.SCHEMA_ONLY),
                        "{\"database\": \"app\", \"at\": \"2h ago\"}")
                .map(from -> new BranchSource(
                        from.value(BranchSource.DATABASE, FromField::reference, REFERENCE_RULE),
                        moment(from, BranchSource.AT).orElse(Moment.NOW),
                        from.bool(KEEP_PASSWORDS).orElse(false),
                        PrepareField.read(from),
                        moment(from, BranchSource.AT).isPresent()));
    }

    public static Optional<Moment> moment(JsonBody body, String field) {
        return body.value(field, text -> Moments.parse(text, ClusterClock.now()), Moments.RULE);
    }

    public static Optional<String> reference(String text) {
        return Optional.of(text).filter(REFERENCE.asMatchPredicate());
    }
}
