package io.spg99.catalog.sql;

/** A request contradicts what the catalog has. The message explains that to the user. */
public final class CatalogConflict extends RuntimeException {

    private final String[] mentions;

    /** @param mentions the fields and parameters of the API that the message names */
    public CatalogConflict(String message, String... mentions) {
        super(message);
        this.mentions = mentions.clone();
    }

    public static CatalogConflict nameTaken(String name) {
        return new CatalogConflict(
                "a database named \"" + name + "\" already exists in this tenant: choose another name");
    }

    public String[] mentions() {
        return mentions.clone();
    }
}
