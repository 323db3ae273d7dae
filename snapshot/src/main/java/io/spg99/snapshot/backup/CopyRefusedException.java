package io.spg99.snapshot.backup;

import java.io.IOException;

/** A pass must not begin or go on, because it could spoil the copy or a platform. The message says what to do. */
public final class CopyRefusedException extends IOException {

    private static final long serialVersionUID = 1;

    CopyRefusedException(String message) {
        super(message);
    }
}
