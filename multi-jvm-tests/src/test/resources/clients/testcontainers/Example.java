import java.sql.Connection;
import java.sql.ResultSet;
import org.testcontainers.postgresql.PostgreSQLContainer;
import org.testcontainers.utility.DockerImageName;

/** Uses the image through Testcontainers' module for PostgreSQL, as docs/operations/docker.md shows. */
public class Example {

    public static void main(String[] arguments) throws Exception {
        var image = DockerImageName.parse("spg99").asCompatibleSubstituteFor("postgres");
        try (var postgres = new PostgreSQLContainer(image).withEnv("SPG99_ALLOW_PLAINTEXT", "true")) {
            // The module's own limit of one minute can be too short on a busy machine.
            postgres.withStartupTimeout(java.time.Duration.ofMinutes(2)).start();
            try (Connection connection = postgres.createConnection("");
                    ResultSet row = connection.createStatement().executeQuery("SELECT user, current_database()")) {
                row.next();
                System.out.println("connected as " + row.getString(1) + " to " + row.getString(2));
            }
        }
    }
}
