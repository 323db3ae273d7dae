package io.spg99.catalog.access;

import io.spg99.compute.log.ShownText;

/**
 * Says what an API key sees of the texts that can quote rows, which are PostgreSQL's messages and the clients'
 * statements.
 */
public enum TextVisibility {
    VALUES,
    NO_VALUES;

    /**
     * This text replaces a whole message, because PostgreSQL does not mark the values in one, and a function can raise
     * any text.
     */
    public static final String HIDDEN =
            "the text is hidden, because it can quote rows: use an API key with the SQL access read or owner";

    /** A key that is limited to one role may not read all rows, and a text does not say whose rows it quotes. */
    public static TextVisibility of(ApiKey key) {
        return switch (key.sql()) {
            case SqlAccess.Read _, SqlAccess.Owner _ -> VALUES;
            case SqlAccess.None _, SqlAccess.Role _ -> NO_VALUES;
        };
    }

    public String message(String text) {
        return this == VALUES ? text : HIDDEN;
    }

    public String statement(String text) {
        return this == VALUES ? text : ShownText.withoutValues(text);
    }
}
