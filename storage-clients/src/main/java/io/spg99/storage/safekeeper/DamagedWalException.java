package io.spg99.storage.safekeeper;

import java.io.IOException;

/** An object of a WAL archive is not what was written. Reading it again does not help. */
public final class DamagedWalException extends IOException {

    private static final long serialVersionUID = 1;

    DamagedWalException(String message, Throwable cause) {
        super(message, cause);
    }
}
