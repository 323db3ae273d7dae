package io.spg99.client.each;

import io.spg99.client.each.EachSelection.Selected;
import java.util.HashSet;
import java.util.Set;

/**
 * The databases that a program has logged in to. A tool that ignores its variables has one fixed database, which can be
 * the first of the selection. So only logins to two databases show that it uses the one that it is given.
 */
final class EachConnections {

    private static final int ENOUGH = 2;

    /** The IDs of the databases that some client has logged in to during their runs. */
    private final Set<String> possible = new HashSet<>();

    /** The IDs of the databases whose client cannot have been a customer. */
    private final Set<String> certain = new HashSet<>();

    private boolean unchecked;

    synchronized void add(Selected database, boolean isCertain) {
        possible.add(database.id());
        if (isCertain) {
            certain.add(database.id());
        }
    }

    /** The server reports no logins, so no run needs to wait for one. */
    synchronized void cannotBeChecked() {
        unchecked = true;
    }

    /** Whether all logins so far have failed, as far as that is known. */
    synchronized boolean isEmpty() {
        return possible.isEmpty() && !unchecked;
    }

    /** At first, only one run at a time may be without a login, because it may be changing a wrong database. */
    synchronized boolean mayStartBeside(Set<Selected> running) {
        return unchecked
                || possible.size() >= ENOUGH
                || running.stream().allMatch(database -> possible.contains(database.id()));
    }

    /** Whether a run without a login has skipped its database on purpose. */
    synchronized boolean allowsSkipping() {
        return certain.size() >= ENOUGH;
    }
}
