package io.spg99.storage.agent;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Gives a private server the rights and limits that the owner of a database has in a writer. All methods block. */
public interface OwnerRules {

    /** This environment variable tells the library spg99_owner that no agent collects changed logins. */
    String NO_AGENT = "SPG99_NO_AGENT";

    /**
     * @param name unique among the servers of this node
     * @param libraries the database's {@code preload_libraries}, which the server loads too
     */
    Server open(String name, String image, String profile, List<String> libraries) throws IOException;

    /** @throws IOException if the operator does not allow one of these libraries */
    default void requireAllowed(List<String> libraries) throws IOException {}

    /** Adds to the build of this image what a writer finds there, such as the owner's rights on extensions. */
    default void prepareBuild(String image) throws IOException {}

    /** The rules of one server. Close it after the server's processes have ended. */
    interface Server extends AutoCloseable {

        /** Returns lines for postgresql.conf. */
        String settings() throws IOException;

        /** Returns a copy of the server's environment with what the rules need. */
        Map<String, String> environment(Map<String, String> base, Path pgdata) throws IOException;

        /**
         * Limits the sessions that begin from now on, and makes {@code role} the owner, as a wake does.
         *
         * @param locale the text of the {@link ServerLocale} that the database gets if no writer has run on it yet
         */
        void apply(long postmaster, Path socket, String database, String role, Optional<String> locale)
                throws SQLException;

        @Override
        void close();
    }
}
