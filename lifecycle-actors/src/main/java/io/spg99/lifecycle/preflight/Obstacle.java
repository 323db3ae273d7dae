package io.spg99.lifecycle.preflight;

/** @param message the cause, and what to do */
public record Obstacle(Kind kind, String message) {

    /**
     * If several obstacles exist, the caller gets one of the earliest kind here, so a key learns nothing beyond its
     * rights.
     */
    public enum Kind {
        /** A branch key may not do this. */
        SCOPE,
        NEEDS_CREATE,
        NEEDS_DELETE,
        /** No key may do this. */
        FORBIDDEN,
        CONFLICT,
        LIMIT,
        /** The same request may succeed later. */
        UNAVAILABLE
    }
}
