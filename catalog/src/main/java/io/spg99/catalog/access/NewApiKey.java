package io.spg99.catalog.access;

/**
 * A key that was just created.
 *
 * @param secret what its user sends; it is stored nowhere, and cannot be shown again
 */
public record NewApiKey(ApiKey key, String secret) {
    @Override
    public String toString() {
        return "NewApiKey[key=" + key.id() + "]";
    }
}
