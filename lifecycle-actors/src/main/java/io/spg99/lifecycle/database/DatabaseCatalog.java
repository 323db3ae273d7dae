package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.generation.LoginScope;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.lifecycle.model.DatabaseChange;
import io.spg99.lifecycle.model.DatabaseView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Port: the list of databases as others read it. The journal is the truth; this is its shadow. */
public interface DatabaseCatalog {

    /** Of a database that is in none. */
    DatabaseCatalog NONE = new DatabaseCatalog() {
        @Override
        public CompletionStage<Done> project(DatabaseView view, long sequence) {
            return done();
        }

        @Override
        public CompletionStage<Done> announce(DatabaseChange change) {
            return done();
        }

        @Override
        public CompletionStage<Done> logins(String databaseId, LoginScope scope, List<GenerationEvent.Login> logins) {
            return done();
        }

        @Override
        public void logged(String databaseId, List<LogLine> lines) {}

        @Override
        public CompletionStage<Done> executed(String databaseId, List<StatementFigures> statements) {
            return done();
        }

        @Override
        public CompletionStage<Done> remove(String databaseId) {
            return done();
        }

        private CompletionStage<Done> done() {
            return CompletableFuture.completedStage(Done.getInstance());
        }
    };

    /** Writes what is to be seen of a database, unless something newer is there already. */
    CompletionStage<Done> project(DatabaseView view, long sequence);

    /** Tells whoever follows what happens. */
    CompletionStage<Done> announce(DatabaseChange change);

    /** Saves that, of the roles in {@code scope}, exactly these may log in to a database beside its owner. */
    CompletionStage<Done> logins(String databaseId, LoginScope scope, List<GenerationEvent.Login> logins);

    /** Replaces all logins of a database. */
    default CompletionStage<Done> logins(String databaseId, List<GenerationEvent.Login> logins) {
        return logins(databaseId, LoginScope.ALL, logins);
    }

    /** Keeps what a database's server has logged for its tenant. Nobody waits for it: what cannot be written soon is dropped, and counted. */
    void logged(String databaseId, List<LogLine> lines);

    /** Adds what a database's statements took to what they took before. */
    CompletionStage<Done> executed(String databaseId, List<StatementFigures> statements);

    /** Removes a deleted database; repeating it is harmless. */
    CompletionStage<Done> remove(String databaseId);
}
