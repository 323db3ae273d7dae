package io.spg99.control.imports;

/** The result of one check of an import's subscription. */
sealed interface FollowReading {

    /**
     * @param worker the ID of the process that has heard from the source, or 0
     * @param errors how often a change could not be applied, since the server's start
     */
    record Enabled(long worker, long errors) implements FollowReading {}

    enum Other implements FollowReading {
        /** The subscription is disabled or gone. */
        DISABLED,
        /** The database is not running. */
        STOPPED,
        /** The database did not answer, which says nothing about its subscription. */
        UNKNOWN
    }
}
