package io.spg99.safekeeper.serve;

import java.util.Map;

/** A message from a client. Only the part of PostgreSQL's protocol 3.0 that replication needs is supported. */
sealed interface FrontendMessage {

    record Startup(Map<String, String> parameters) implements FrontendMessage {}

    record Password(String text) implements FrontendMessage {
        @Override
        public String toString() {
            return "Password";
        }
    }

    record Query(String text) implements FrontendMessage {}

    /** Feedback of a standby; {@code replyRequested} asks for a keepalive. */
    record Feedback(boolean replyRequested) implements FrontendMessage {}

    enum CopyDone implements FrontendMessage {
        INSTANCE
    }

    enum Terminate implements FrontendMessage {
        INSTANCE
    }

    /** A message of a type that replication does not use. */
    record Unsupported(char type) implements FrontendMessage {}
}
