package io.spg99.snapshot.readthrough;

import java.io.IOException;

/** The stored blocks are damaged, so a retry would not help. */
public final class UnreadableBlocksException extends IOException {

    private static final long serialVersionUID = 1;

    public UnreadableBlocksException(String message, Throwable cause) {
        super(message, cause);
    }
}
