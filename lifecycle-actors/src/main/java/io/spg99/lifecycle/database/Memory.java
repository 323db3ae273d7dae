package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.DatabaseState.Absent;
import java.util.UUID;
import org.apache.pekko.persistence.typed.PersistenceId;

/** Where the events of a Database actor are written. */
sealed interface Memory {

    PersistenceId key();

    DatabaseState initial();

    /** @param database its id */
    record Journal(String database) implements Memory {
        @Override
        public PersistenceId key() {
            return PersistenceId.of(Database.KEY.name(), database);
        }

        @Override
        public DatabaseState initial() {
            return new Absent();
        }
    }

    /** @param life of the actor: what another has written in this process is not read */
    record ThisLife(UUID life, DatabaseState initial) implements Memory {
        @Override
        public PersistenceId key() {
            return PersistenceId.ofUniqueId(Database.KEY.name() + "-" + life);
        }
    }
}
