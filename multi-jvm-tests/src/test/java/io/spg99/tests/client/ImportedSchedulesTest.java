package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.ClassPathText;
import io.spg99.compute.job.CronExtension;
import io.spg99.testrules.Seed;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The check of an import has no server with our pg_cron, so the client repeats the extension's rules for schedules. */
class ImportedSchedulesTest {

    private static final String DATABASE = "schedules";

    private static final List<String> EXAMPLES = List.of(
            "@reboot",
            "@restart",
            " @Daily\t",
            "@hourly",
            "@midnight",
            "@weekly",
            "@monthly",
            "@yearly",
            "@annually",
            "@daily at noon",
            "1 second",
            "59SECONDS",
            "0 seconds",
            "60 seconds",
            "0000000001 seconds",
            "",
            "0 0 3 * * *",
            "0\u00a00\n*\u000b*\u2003*",
            "0\u00a00\n*\u000b*\f*\r",
            "0 0 * * 5L",
            "0 0 * * 1#2",
            "0 0 30 2 *",
            "0 0 30 2 1",
            "0 0 30 2 */2",
            "0 0 31 4,6 *",
            "0 0 31,$ 4 *",
            "0 0 * * fri-sun",
            "0,".repeat(495) + "00 * * * *",
            "0,".repeat(495) + "000 * * * *");

    private static final List<String> VALUES = List.of(
            "0 1 2 4 7 8 12 13 23 24 29 30 31 32 59 60 $ ? * feb april ju sun Mon fri 99999999999".split(" ", -1));

    private final Random random = Seed.random();

    @Test
    void theCheckNamesExactlyTheSchedulesThatTheExtensionRefuses() throws Exception {
        List<String> schedules = new ArrayList<>(EXAMPLES);
        Stream.generate(this::schedule).limit(3000).forEach(schedules::add);
        SourceServer server = SourceServer.shared(StockBuilds.TESTED);
        server.createDatabase(DATABASE, "");
        server.execute(
                DATABASE, "CREATE SCHEMA cron_internal;" + ClassPathText.read(CronExtension.class, "schedules.sql"));

        int refused = 0;
        // The client has a class path of its own.
        URL[] classes = {Path.of("../client/target/classes").toUri().toURL()};
        try (URLClassLoader client = new URLClassLoader(classes, getClass().getClassLoader());
                Connection connection = server.connect(DATABASE);
                PreparedStatement parse = connection.prepareStatement("SELECT cron_internal.parse_schedule(?)")) {
            Method isUnsupported =
                    client.loadClass("io.spg99.client.transfer.SourceJobs").getMethod("isUnsupported", String.class);
            for (String schedule : schedules) {
                boolean fails = fails(parse, schedule);
                assertEquals(fails, isUnsupported.invoke(null, schedule), schedule);
                refused += fails ? 1 : 0;
            }
        }
        assertTrue(refused > 300 && refused < 2700, "both answers must be frequent: refused=" + refused);
    }

    private static boolean fails(PreparedStatement parse, String schedule) throws SQLException {
        try {
            parse.setString(1, schedule);
            parse.execute();
            return false;
        } catch (SQLException e) {
            if (List.of("22023", "0A000").contains(e.getSQLState())) {
                return true;
            }
            throw e;
        }
    }

    private String schedule() {
        return Stream.generate(this::field).limit(5).collect(Collectors.joining(" "));
    }

    private String field() {
        return switch (random.nextInt(16)) {
            case 0, 1 -> value();
            case 2 -> value() + "-" + value();
            case 3 -> field() + "/" + value();
            case 4 -> field() + "," + field();
            default -> "*";
        };
    }

    private String value() {
        return VALUES.get(random.nextInt(VALUES.size()));
    }
}
