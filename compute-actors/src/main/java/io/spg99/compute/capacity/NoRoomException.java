package io.spg99.compute.capacity;

import java.io.IOException;

/** A server was not admitted. The message is a whole reason, which the database's owner may see. */
public final class NoRoomException extends IOException {

    private static final long serialVersionUID = 1L;

    public NoRoomException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
