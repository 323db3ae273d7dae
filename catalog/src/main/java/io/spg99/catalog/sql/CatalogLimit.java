package io.spg99.catalog.sql;

/** The account's plan does not allow more. The message says what to do and goes to the user. */
public final class CatalogLimit extends RuntimeException {

    public CatalogLimit(String message) {
        super(message);
    }
}
