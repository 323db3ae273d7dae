package io.spg99.server.node;

import com.typesafe.config.Config;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.Catalog;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.lifecycle.database.Database;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.server.journal.JournalSchema;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.resource.NodePostgres;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.system.CarryOver;
import io.spg99.server.system.JournalAddress;
import io.spg99.server.system.SystemWriter;
import io.spg99.storage.agent.AgentSession;
import java.io.IOException;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A node's access to the PostgreSQL that holds the journal and the catalog. That is the system database, unless the
 * settings name an external server.
 */
final class NodeJournal {

    /** The connection to the system database; empty on a node that has only storage roles. */
    private final Optional<SystemWriter> writer;

    private final JournalAddress address;
    private final boolean inSystemDatabase;

    NodeJournal(Optional<SystemWriter> writer, Config config) {
        Optional<JournalAddress> external = JournalAddress.named(config);
        this.writer = writer;
        this.address =
                external.orElseGet(() -> writer.map(SystemWriter::address).orElse(JournalAddress.NONE));
        this.inSystemDatabase = external.isEmpty();
    }

    /** Returns the settings that tell Pekko's journal plugin where to connect. */
    Map<String, Object> pluginSettings() {
        String database = "pekko-persistence-jdbc.shared-databases.slick.db.";
        return Map.of(
                database + "properties.url", address.jdbcUrl(),
                database + "user", address.user(),
                database + "password", address.password());
    }

    boolean isInSystemDatabase() {
        return inSystemDatabase;
    }

    /** Takes a lease on the system database, and follows its writer from then on. */
    void follow(ActorSystem<Void> system, ActorRef<Database.Command> systemDatabase) {
        writer.orElseThrow().follow(system, systemDatabase);
    }

    /** Completes when the system database accepts connections. */
    CompletableFuture<?> systemDatabaseAvailable() {
        return writer.orElseThrow().there().toCompletableFuture();
    }

    void renewLease() {
        writer.ifPresent(SystemWriter::renewLease);
    }

    /** Creates the journal's tables. An earlier journal is imported first, but never into an external server. */
    void prepare(NodePostgres postgres) throws IOException, SQLException {
        Optional<CarryOver> earlier = postgres.earlierJournal();
        PostgresBinaries binaries = postgres.binaries().join();
        Properties login = new Properties();
        login.setProperty("user", address.user());
        login.setProperty("password", address.password());
        login.setProperty("socketTimeout", String.valueOf(AgentSession.WORK_LIMIT.toSeconds()));
        try (Connection connection = DriverManager.getConnection(address.jdbcUrl(), login)) {
            if (inSystemDatabase && earlier.isPresent()) {
                earlier.get().into(connection, binaries);
            }
            JournalSchema.create(connection);
        }
    }

    /** Opens the catalog, which is closed with the node's resources. Only a control node has the master key. */
    Catalog openCatalog(NodeContext node) throws SQLException {
        SecureRandom random = new SecureRandom();
        Catalog catalog = Catalog.open(
                CatalogSettings.from(node.config(), address.jdbcUrl(), address.user(), address.password())
                        .withSystemDatabase(inSystemDatabase),
                node.settings().has(NodeRole.CONTROL)
                        ? new MasterKey(node.settings().secrets().masterKey(), random)
                        : MasterKey.none(random),
                random,
                ClusterClock.CLOCK);
        node.resources().add(catalog);
        return catalog;
    }
}
