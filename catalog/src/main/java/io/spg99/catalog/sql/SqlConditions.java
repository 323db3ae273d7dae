package io.spg99.catalog.sql;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/** A {@code WHERE} clause with only the conditions that were asked for, so that PostgreSQL can use their indexes. */
public final class SqlConditions {

    private final StringJoiner text = new StringJoiner(" AND ", " WHERE ", "").setEmptyValue("");
    private final List<Object> values = new ArrayList<>();

    public SqlConditions and(String condition, Object... parameters) {
        text.add(condition);
        values.addAll(List.of(parameters));
        return this;
    }

    /** Adds the condition if the value is present. Each of its parameters gets that value. */
    public SqlConditions andIfPresent(String condition, Optional<?> value) {
        int parameters = (int) condition.chars().filter(c -> c == '?').count();
        return value.isEmpty()
                ? this
                : and(condition, Collections.nCopies(parameters, value.get()).toArray());
    }

    /** Returns the clause with a leading space, or nothing if there is no condition. */
    public String where() {
        return text.toString();
    }

    /** @param following the values of the parameters that come after the clause */
    public Object[] values(Object... following) {
        List<Object> all = new ArrayList<>(values);
        all.addAll(List.of(following));
        return all.toArray();
    }
}
