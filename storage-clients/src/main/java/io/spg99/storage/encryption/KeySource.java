package io.spg99.storage.encryption;

/** Where a store gets its keys. They may change at any time. */
public interface KeySource {

    /** Returns the present keys. It is called about once a second, and may read a file. */
    BucketKeys keys() throws BucketKeyException;

    /** Names the source in messages. */
    String name();

    static KeySource of(BucketKeys keys, String name) {
        record Fixed(BucketKeys keys, String name) implements KeySource {}
        return new Fixed(keys, name);
    }
}
