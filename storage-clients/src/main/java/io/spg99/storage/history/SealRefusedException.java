package io.spg99.storage.history;

import java.io.IOException;

/** A seal cannot succeed, however often it is repeated. The message is for the user. */
public final class SealRefusedException extends IOException {

    private final boolean sourceDeleted;

    public SealRefusedException(String message, boolean sourceDeleted) {
        super(message);
        this.sourceDeleted = sourceDeleted;
    }

    /** Returns true if the whole source timeline was deleted, and false if only the moment is not in its history. */
    public boolean isSourceDeleted() {
        return sourceDeleted;
    }
}
