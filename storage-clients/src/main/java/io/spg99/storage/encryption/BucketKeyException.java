package io.spg99.storage.encryption;

import java.io.IOException;
import java.util.List;

/**
 * The keys of this process do not match the store. Like any other outage, this says nothing about the state of an
 * object.
 */
public final class BucketKeyException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String reason;
    private final String fix;
    private final String[] missingKeys;

    BucketKeyException(String reason, String fix) {
        this(reason, fix, List.of());
    }

    BucketKeyException(String reason, String fix, List<String> missingKeys) {
        super(reason + ": " + fix);
        this.missingKeys = missingKeys.toArray(String[]::new);
        this.reason = reason;
        this.fix = fix;
    }

    public String reason() {
        return reason;
    }

    /** Returns the fingerprints of the store's keys that the process lacks, as far as they are known. */
    public List<String> missingKeys() {
        return List.of(missingKeys);
    }

    public String fix() {
        return fix;
    }
}
