package io.spg99.lifecycle.database;


/** All that is forgotten when a Database actor stops. Begins anew with each recovery. */
final class Life {

    /** What was left from the life before is cleaned up; until then everything else is stashed. */
    boolean settled;

    /** Writers in a row that were lost soon after ready. */
    int shortLives;
}
