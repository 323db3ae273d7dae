import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import java.net.URI;
import java.util.Properties;
import org.apache.kafka.connect.data.Struct;

/**
 * Prints each new row of the table ledger that Debezium's embedded engine delivers. Debezium creates its slot and its
 * publication of all tables by itself. The argument is the file for its offsets.
 */
public class Changes {
    public static void main(String[] arguments) throws Exception {
        URI database = URI.create(System.getenv("DATABASE_URL"));
        String[] login = database.getUserInfo().split(":", 2);
        Properties settings = new Properties();
        settings.put("name", "changes");
        settings.put("topic.prefix", "bank");
        settings.put("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
        settings.put("plugin.name", "pgoutput");
        settings.put("database.hostname", database.getHost());
        settings.put("database.port", String.valueOf(database.getPort()));
        settings.put("database.dbname", database.getPath().substring(1));
        settings.put("database.user", login[0]);
        settings.put("database.password", login[1]);
        settings.put("offset.storage.file.filename", arguments[0]);
        // Only the pauses are shorter than by default.
        settings.put("offset.flush.interval.ms", "200");
        settings.put("status.update.interval.ms", "200");
        settings.put("poll.interval.ms", "50");
        settings.put("retriable.restart.connector.wait.ms", "200");
        settings.put("slot.retry.delay.ms", "500");

        DebeziumEngine.create(Connect.class)
                .using(settings)
                .using((DebeziumEngine.CompletionCallback) (success, message, error) -> {
                    System.err.println(message);
                    System.exit(1);
                })
                .notifying(event -> {
                    if (event.destination().equals("bank.public.ledger")) {
                        Struct row = ((Struct) event.value().value()).getStruct("after");
                        System.out.println(row.get("client") + " " + row.get("sequence") + " " + row.get("amount"));
                    }
                })
                .build()
                .run();
    }
}
