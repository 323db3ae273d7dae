package io.spg99.client.each;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The change that {@code spg99 each} makes to one database. It throws a {@link Failure} only before the change has
 * begun.
 */
interface EachTask {

    /** Marks a run whose program has reported a success, although it has not connected to its database. */
    String NEVER_CONNECTED = "never_connected";

    /** Marks a run whose program has failed before any program has logged in. */
    String NO_LOGIN = "no_login";

    /** Returns the words by which the state file knows the command. Only the first is sure to have no password. */
    Json identity();

    /** @param databases such as "50 databases on https://…" */
    String question(String databases);

    /** Runs wait for each other until it is known that the task uses the database that it is given. */
    boolean mayStartBeside(Set<Selected> running, boolean rehearses);

    /**
     * Takes note of what the state file says about a database, and corrects that by the listing, as after a restore.
     */
    EachResult reconcile(EachResult recorded);

    /** Tries the change on a branch. The name and the fields are those of the original. */
    EachResult rehearse(Selected database, DatabaseName name, Json fields, EachBranches branches);

    /** @param begins gets a result with the status unknown just before the first change */
    EachResult run(Selected database, DatabaseName name, Json fields, Consumer<EachResult> begins);
}
