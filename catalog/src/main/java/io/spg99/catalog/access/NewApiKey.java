package io.spg99.catalog.access;

/**
 * A key that was just made.
 *
 * @param secret what its user sends; it is nowhere else, and cannot be shown again
 */
public record NewApiKey(ApiKey key, String secret) {
    @Override
    public String toString() {
        return "NewApiKey[key=" + key.id() + "]";
    }
}
