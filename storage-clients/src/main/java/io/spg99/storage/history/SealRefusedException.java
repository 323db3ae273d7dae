package io.spg99.storage.history;

import java.io.IOException;

/** A seal cannot succeed, however often it is repeated. The message is for the user. */
public final class SealRefusedException extends IOException {

    public SealRefusedException(String message) {
        super(message);
    }
}
