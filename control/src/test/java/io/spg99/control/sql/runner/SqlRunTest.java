package io.spg99.control.sql.runner;

import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.FrameDecoder;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs requests against a real PostgreSQL, and interrupts each before every message of the server in turn: by the time
 * limit, and by the loss of the connection. Whatever the answer then says must be true of the table.
 */
class SqlRunTest {

    private static final SqlSettings SETTINGS =
            new SqlSettings(100_000, 100_000, 1_000_000, Duration.ofMinutes(1), 10, 2, 10);

    private static URI server;
    private static Connection observer;

    /** @param writes for each statement the value that it inserts, or 0 */
    record Request(SqlWork work, List<Integer> writes) {}

    @BeforeAll
    static void createTable() throws SQLException {
        String url = CatalogPostgres.freshDatabase();
        server = URI.create(url.substring("jdbc:".length()));
        observer = DriverManager.getConnection(url, "postgres", "");
        try (Statement statement = observer.createStatement()) {
            statement.execute("CREATE TABLE t (v int)");
        }
    }

    @AfterAll
    static void close() throws SQLException {
        observer.close();
    }

    private static SqlStatement statement(String text) {
        return new SqlStatement(text, List.of(), 0, true);
    }

    static Stream<Request> requests() {
        SqlStatement plain = statement("INSERT INTO t VALUES (1)");
        SqlStatement returning = statement("INSERT INTO t VALUES (2) RETURNING v");
        String script = """
                INSERT INTO t VALUES (1), (1), (1) RETURNING v;
                BEGIN; INSERT INTO t VALUES (2); COMMIT;
                INSERT INTO t VALUES (3)""";
        return Stream.of(
                new Request(SqlWork.single(plain, true, true), List.of(1)),
                new Request(SqlWork.single(returning, true, true), List.of(2)),
                new Request(SqlWork.transaction("BEGIN", List.of(plain, returning), true, true), List.of(1, 2)),
                new Request(SqlWork.script(script, 1), List.of(1, 0, 2, 0, 3)));
    }

    @ParameterizedTest(name = "request {index}")
    @MethodSource("requests")
    void givenTheTimeLimitAtAnyMoment_whenAnswered_thenTheOutcomeIsKnownAndTrue(Request request) throws Exception {
        assertFalse(interruptEverywhere(request, run -> run.stop(SqlFailure.outOfTime(SETTINGS))));
    }

    @ParameterizedTest(name = "request {index}")
    @MethodSource("requests")
    void givenTheConnectionIsLostAtAnyMoment_whenAnswered_thenTheAnswerIsTrueOrSaysUnknown(Request request)
            throws Exception {
        assertTrue(interruptEverywhere(request, run -> run.lost("cut by the test")));
    }

    /** @return whether any outcome was unknown */
    private static boolean interruptEverywhere(Request request, Consumer<SqlRun> interruption) throws Exception {
        boolean anyUnknown = false;
        boolean[] interrupted = {true};
        for (int moment = 0; interrupted[0]; moment++) {
            interrupted[0] = false;
            SqlOutcome outcome = run(request.work(), moment, interruption.andThen(run -> interrupted[0] = true));
            List<String> told = told(request, outcome);
            Set<Integer> stored = takeValues();
            for (int i = 0; i < told.size(); i++) {
                int value = request.writes().get(i);
                anyUnknown |= told.get(i).equals("unknown");
                if (value > 0 && !told.get(i).equals("unknown")) {
                    assertEquals(
                            told.get(i).equals("committed"),
                            stored.contains(value),
                            "moment " + moment + ", value " + value + ": " + told);
                }
                assertTrue(interrupted[0] || told.get(i).equals("committed"));
            }
        }
        return anyUnknown;
    }

    /** What a client concludes for each statement of the request. */
    private static List<String> told(Request request, SqlOutcome outcome) throws IOException {
        List<String> told = new ArrayList<>();
        String others = "rolled_back";
        if (outcome instanceof SqlOutcome.Answered answered) {
            JsonNode json = ApiJson.MAPPER.readTree(answered.json().toArray());
            if (request.work().form().isScript()) {
                json.path("results")
                        .forEach(result -> told.add(result.path("outcome").asText()));
                if (!json.path("error").isNull()) {
                    told.add(json.at("/error/outcome").asText(others));
                }
            } else {
                others = "committed";
            }
        } else if (outcome instanceof SqlOutcome.Failed failed) {
            others = failed.error().getOrDefault("outcome", others);
        }
        while (told.size() < request.writes().size()) {
            told.add(others);
        }
        return told;
    }

    private static SqlOutcome run(SqlWork work, int moment, Consumer<SqlRun> interruption) throws IOException {
        SqlSlots.Slot slot = new SqlSlots(SETTINGS)
                .take(new SqlLogin("ada", "pencil", "app", Map.of()), refused -> {})
                .orElseThrow();
        // No cancel request is sent, as if it always came too late.
        SqlRun run = new SqlRun(work, new SqlAnswer(work.form(), SETTINGS, slot), () -> {});
        try (Socket socket = new Socket(server.getHost(), server.getPort())) {
            socket.setSoTimeout(HANG_MILLIS);
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            ByteBuf out = Unpooled.buffer();
            ClientMessages.startup(
                    out, Map.of("user", "postgres", "database", server.getPath().substring(1)));
            for (int heard = 0; run.outcome().isEmpty(); ) {
                socket.getOutputStream().write(ByteBufUtil.getBytes(out));
                out.clear();
                byte type = in.readByte();
                ByteBuf body = Unpooled.wrappedBuffer(in.readNBytes(in.readInt() - Integer.BYTES));
                BackendMessage message = BackendMessage.read(new FrameDecoder.Frame(type, body));
                if (message != BackendMessage.Bare.OTHER && heard++ == moment) {
                    interruption.accept(run);
                }
                if (run.outcome().isEmpty()) {
                    run.hear(message, out);
                }
            }
            // The backend has done all that it will ever do when it closes its side.
            socket.shutdownOutput();
            in.readAllBytes();
        }
        return run.outcome().orElseThrow();
    }

    private static Set<Integer> takeValues() throws SQLException {
        Set<Integer> values = new TreeSet<>();
        try (Statement statement = observer.createStatement();
                ResultSet rows = statement.executeQuery("DELETE FROM t RETURNING v")) {
            while (rows.next()) {
                values.add(rows.getInt(1));
            }
        }
        return values;
    }
}
