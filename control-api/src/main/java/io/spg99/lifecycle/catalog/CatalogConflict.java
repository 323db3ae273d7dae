package io.spg99.lifecycle.catalog;

/** What was asked for contradicts what is there; the message says how, for users. */
public final class CatalogConflict extends RuntimeException {

    private final String[] mentions;

    /** @param mentions the fields and parameters of the API that the message names */
    public CatalogConflict(String message, String... mentions) {
        super(message);
        this.mentions = mentions.clone();
    }

    public String[] mentions() {
        return mentions.clone();
    }
}
