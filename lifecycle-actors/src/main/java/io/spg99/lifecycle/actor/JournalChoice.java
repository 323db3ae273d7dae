package io.spg99.lifecycle.actor;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Absent;
import java.util.UUID;
import org.apache.pekko.persistence.typed.PersistenceId;

/** Selects the journal to which a Database actor writes its events. */
sealed interface JournalChoice {

    PersistenceId key();

    DatabaseState initial();

    /** The platform's journal, under the database's id. */
    record Durable(String database) implements JournalChoice {
        @Override
        public PersistenceId key() {
            return Database.persistenceId(database);
        }

        @Override
        public DatabaseState initial() {
            return new Absent();
        }
    }

    /**
     * An in-memory journal, for the system database.
     *
     * @param incarnation identifies this actor, so that it does not read the events of an earlier one in this process
     */
    record InMemory(UUID incarnation, DatabaseState initial) implements JournalChoice {
        @Override
        public PersistenceId key() {
            return PersistenceId.ofUniqueId(Database.KEY.name() + "-" + incarnation);
        }
    }
}
