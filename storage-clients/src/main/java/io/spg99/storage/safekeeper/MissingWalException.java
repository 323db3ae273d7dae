package io.spg99.storage.safekeeper;

import java.io.FileNotFoundException;

/** A WAL archive has no object for a position. */
public final class MissingWalException extends FileNotFoundException {

    private static final long serialVersionUID = 1;

    MissingWalException(String message) {
        super(message);
    }
}
