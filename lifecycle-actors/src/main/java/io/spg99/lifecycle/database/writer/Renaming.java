package io.spg99.lifecycle.database.writer;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseRenamed;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import java.util.ArrayList;
import java.util.List;

/**
 * Renames a database. The new name and the stop of the writer are persisted together, so no writer serves under a name
 * that the journal no longer has.
 */
public record Renaming(DatabaseContext actor, Stopping stopping, DatabaseStatus status) {

    public DatabaseStep.Go onRename(Existing database, Database.Rename rename) {
        String name = database.spec().name();
        if (name.equals(rename.to())) {
            return actor.reply(rename.replyTo(), status.accepted(database));
        }
        if (database.lifecycle() == Lifecycle.DELETING) {
            return actor.reply(rename.replyTo(), new DatabaseReply.Conflict("the database is being deleted"));
        }
        if (!name.equals(rename.from())) {
            return actor.reply(
                    rename.replyTo(), new DatabaseReply.Conflict("the database was renamed to \"" + name + "\""));
        }
        return stopping.stopAtOnce(database)
                .map(stop -> status.acceptAfter(withName(stop, rename), rename.replyTo()))
                .orElseGet(() -> actor.reply(
                        rename.replyTo(), new DatabaseReply.Unavailable("the database is changing its writer")));
    }

    private DatabaseStep.Go withName(DatabaseStep.Go stop, Database.Rename rename) {
        List<DatabaseEvent> events = new ArrayList<>(stop.events());
        events.add(new DatabaseRenamed(rename.to(), actor.now()));
        return new DatabaseStep.Go("renamed from " + rename.from() + " to " + rename.to(), events, stop.then());
    }
}
