package io.spg99.client.mcp;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.testrules.Seed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a client gets for lines that the official client never sends, and for answers of any size. */
class ToolServerTest {

    private static final String HANDSHAKE = """
            {"jsonrpc":"2.0","id":0,"method":"initialize","params":{"protocolVersion":"2025-06-18",\
            "capabilities":{},"clientInfo":{"name":"test","version":"1"}}}
            {"jsonrpc":"2.0","method":"notifications/initialized"}
            """;

    @Test
    void givenMalformedLinesAmongManyCalls_whenTheInputEnds_thenEveryLineWasAnswered() throws IOException {
        String twoMethods = "{\"jsonrpc\":\"2.0\",\"id\":99,\"method\":\"tools/list\",\"method\":\"ping\"}";
        List<String> malformed =
                List.of("{", "null", "[]", "{}", twoMethods, "x".repeat(StdioTransport.MOST_LINE_BYTES + 9));
        String call =
                "{\"jsonrpc\":\"2.0\",\"id\":#,\"method\":\"tools/call\",\"params\":{\"name\":\"list_databases\"}}";
        String input = HANDSHAKE + String.join("\n", malformed) + "\n\n"
                + IntStream.rangeClosed(1, 50)
                        .mapToObj(id -> call.replace("#", "" + id))
                        .collect(Collectors.joining("\r\n"));
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        ToolServer.serve(
                (method, path, body) -> "{\"total\":0}",
                AgentAccess.READ_ONLY,
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                new PrintStream(out, false, StandardCharsets.UTF_8));

        List<String> lines = out.toString(StandardCharsets.UTF_8).lines().toList();
        assertEquals(
                malformed.size(),
                lines.stream().filter(line -> line.contains("-32700")).count());
        assertEquals(
                50,
                lines.stream()
                        .filter(line -> line.contains("\"isError\":false"))
                        .distinct()
                        .count());
    }

    @Test
    void givenAllThreadsAreBusy_thenAPingIsAnsweredAndCancelledCallsEndOrNeverBegin() throws Exception {
        CountDownLatch begun = new CountDownLatch(ToolServer.MOST_CALLS);
        CountDownLatch ended = new CountDownLatch(ToolServer.MOST_CALLS);
        AtomicInteger requests = new AtomicInteger();
        ApiCalls endless = (method, path, body) -> {
            requests.incrementAndGet();
            begun.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                ended.countDown();
            }
            throw new ToolFailure("the connection was closed");
        };
        int waiting = ToolServer.MOST_CALLS + 1;
        String calls = IntStream.rangeClosed(1, waiting)
                .mapToObj(id -> call(id, "run_sql"))
                .collect(Collectors.joining());
        String cancellations = IntStream.rangeClosed(0, waiting)
                .mapToObj(earlier -> cancellation(waiting - earlier))
                .collect(Collectors.joining());
        String ping = "{\"jsonrpc\":\"2.0\",\"id\":\"ping\",\"method\":\"ping\"}\n";

        List<String> answered = answeredIds(endless, calls, begun, ping + cancellations);

        assertEquals(List.of("0", "ping"), answered);
        assertTrue(ended.await(HANG_SECONDS, TimeUnit.SECONDS));
        assertEquals(ToolServer.MOST_CALLS, requests.get());
    }

    @Test
    void givenATrialWhoseBranchIsBeingCreated_whenItIsCancelled_thenNoSqlRunsAndTheBranchIsDeleted() throws Exception {
        CountDownLatch creating = new CountDownLatch(1);
        CountDownLatch deleted = new CountDownLatch(1);
        List<String> methods = new CopyOnWriteArrayList<>();
        ApiCalls api = (method, path, body) -> {
            methods.add(method);
            creating.countDown();
            if (method.equals("DELETE")) {
                deleted.countDown();
            }
            return "{\"state\":\"%s\"}".formatted(Thread.currentThread().isInterrupted() ? "ready" : "creating");
        };

        answeredIds(api, call(1, "try_migration"), creating, cancellation(1));

        assertTrue(deleted.await(HANG_SECONDS, TimeUnit.SECONDS));
        assertEquals(1, Collections.frequency(methods, "POST"), methods::toString);
    }

    /** Without a moment, a branch has the state from before a run of 'spg99 each' that has left its point. */
    @Test
    void givenATrial_thenItsBranchHasThePresentState() throws Exception {
        CountDownLatch asked = new CountDownLatch(1);
        List<String> bodies = new CopyOnWriteArrayList<>();
        ApiCalls api = (method, path, body) -> {
            bodies.add(body);
            asked.countDown();
            return "{\"state\":\"ready\"}";
        };

        answeredIds(api, call(1, "try_migration"), asked, "");

        assertEquals(
                "now", JsonApi.MAPPER.readTree(bodies.getFirst()).at("/from/at").asText());
    }

    private static String call(int id, String tool) {
        return """
                {"jsonrpc":"2.0","id":%d,"method":"tools/call",\
                "params":{"name":"%s","arguments":{"database":"acme/shop","sql":"SELECT 1"}}}
                """.formatted(id, tool);
    }

    private static String cancellation(int id) {
        return """
                {"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":%d}}
                """.formatted(id);
    }

    /** Sends {@code first}, waits for the latch, and sends {@code then}. */
    private static List<String> answeredIds(ApiCalls api, String first, CountDownLatch latch, String then)
            throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PipedOutputStream client = new PipedOutputStream();
        PipedInputStream in = new PipedInputStream(client, 1 << 16);
        FutureTask<Boolean> server = new FutureTask<>(() -> {
            ToolServer.serve(api, AgentAccess.WRITES, in, new PrintStream(out, false, StandardCharsets.UTF_8));
            return true;
        });
        try (client) {
            client.write((HANDSHAKE + first).getBytes(StandardCharsets.UTF_8));
            Thread.ofPlatform().daemon().start(server);
            assertTrue(latch.await(HANG_SECONDS, TimeUnit.SECONDS));
            client.write(then.getBytes(StandardCharsets.UTF_8));
        }
        server.get(HANG_SECONDS, TimeUnit.SECONDS);
        return JsonApi.MAPPER.readerFor(JsonNode.class).<JsonNode>readValues(out.toByteArray()).readAll().stream()
                .map(answer -> answer.path("id").asText())
                .toList();
    }

    @Test
    void givenResultsOfAnyShape_whenTheyAreShortened_thenTheAnswerFitsAndKeepsItsError() throws IOException {
        Random random = Seed.random();
        for (int round = 0; round < 30; round++) {
            ObjectNode whole = JsonApi.object();
            whole.set("results", randomValue(random, 3, random.nextInt(1, 100_000)));
            whole.putObject(Tool.ERROR).put("code", "22012").put("message", "m".repeat(random.nextInt(50_000)));

            byte[] sent = AnswerLimit.fit(whole).getBytes(StandardCharsets.UTF_8);

            JsonNode answer = JsonApi.MAPPER.readTree(sent);
            assertTrue(sent.length <= AnswerLimit.MOST_BYTES);
            assertEquals("22012", answer.at("/error/code").asText());
            assertEquals(!answer.equals(whole), answer.has(AnswerLimit.NOTE));
            assertFalse(answer.toString().contains("?"), "half of a surrogate pair would arrive as ?");
        }
    }

    private static JsonNode randomValue(Random random, int depth, int characters) {
        if (depth == 0) {
            return JsonApi.MAPPER.valueToTree(
                    List.of("a", "\n", "я", "😀").get(random.nextInt(4)).repeat(characters));
        }
        ArrayNode list = JsonApi.MAPPER.createArrayNode();
        int count = 1 << random.nextInt(5);
        for (int i = 0; i < count; i++) {
            list.add(randomValue(random, depth - 1, characters / count));
        }
        return list;
    }
}
