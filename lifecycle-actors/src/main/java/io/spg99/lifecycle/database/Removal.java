package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.storage.quorum.QuorumReply;

/** Part of the Database actor: removes what a database has, once it has no writer. Where it stands is not persisted: a next life repeats all of it. */
final class Removal {

    /** In the order in which they go. */
    private enum Part {
        SAFEKEEPERS,
        OBJECTS,
        CATALOG
    }

    private final RetryingRequests requests;
    private final QuorumChild quorum;
    private final DatabaseServices services;
    private Part part = Part.SAFEKEEPERS;

    Removal(RetryingRequests requests, QuorumChild quorum, DatabaseServices services) {
        this.requests = requests;
        this.quorum = quorum;
        this.services = services;
    }

    /** Removes the first part that is still there. */
    void goOn(Existing database) {
        switch (part) {
            case SAFEKEEPERS -> database.begin().ifPresentOrElse(quorum::delete, () -> next(database));
            case OBJECTS ->
                requests.ask(() -> services.timelines().delete(database.spec().timeline()));
            case CATALOG ->
                requests.ask(() -> services.catalog().remove(database.spec().databaseId()));
        }
    }

    /** @return true if nothing is left; else it goes on by itself */
    boolean onAnswered(Existing database, Outcome<?> outcome) {
        if (!(outcome instanceof Outcome.Ok<?> ok) || ok.value() instanceof QuorumReply.Unavailable) {
            requests.retry("deletion", Outcome.why(outcome));
            return false;
        }
        if (part == Part.CATALOG) {
            return true;
        }
        next(database);
        return false;
    }

    private void next(Existing database) {
        requests.clearFailures();
        part = part == Part.SAFEKEEPERS ? Part.OBJECTS : Part.CATALOG;
        goOn(database);
    }
}
