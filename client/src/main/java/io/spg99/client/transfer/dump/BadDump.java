package io.spg99.client.transfer.dump;

import java.io.IOException;

/** A file cannot be imported. The message gives the cause, and the caller puts the file's name in front. */
public final class BadDump extends IOException {

    public BadDump(String message) {
        super(message);
    }

    public static BadDump at(long line, String message) {
        return new BadDump("line " + line + ": " + message);
    }

    static BadDump truncated(String evidence) {
        return new BadDump("the file is truncated: " + evidence + "; copy it again, or make a new dump");
    }
}
