package io.spg99.catalog.sql;

/** Says that the catalog's PostgreSQL is unavailable. The same request may succeed in a moment. */
public final class CatalogUnavailable extends RuntimeException {
    public CatalogUnavailable(String message, Throwable cause) {
        super(message, cause);
    }
}
