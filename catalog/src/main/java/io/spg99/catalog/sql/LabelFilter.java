package io.spg99.catalog.sql;

import io.spg99.settings.Labels;

/** Selects the databases that have all of some labels. */
public final class LabelFilter {

    /**
     * The stored text of the labels of the database {@code d}, or null. A database has no view until its actor writes
     * one. The index in {@code labels.sql} has the same expression.
     */
    public static final String TEXT = "(coalesce(d.view, d.spec -> 'tunables') #>> '{more,labels}')";

    private LabelFilter() {}

    public static SqlConditions addTo(SqlConditions conditions, Labels wanted) {
        return addTo(conditions, TEXT, wanted);
    }

    /** @param text an expression for the stored text of the labels */
    public static SqlConditions addTo(SqlConditions conditions, String text, Labels wanted) {
        return wanted.isEmpty()
                ? conditions
                : conditions.and("string_to_array(" + text + ", ',') @> ?::text[]", wanted.items());
    }
}
