package io.spg99.client.mcp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.testing.rules.Seed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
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
        List<String> malformed = List.of("{", "null", "[]", "{}", "x".repeat(StdioTransport.MOST_LINE_BYTES + 9));
        String call =
                "{\"jsonrpc\":\"2.0\",\"id\":#,\"method\":\"tools/call\",\"params\":{\"name\":\"list_databases\"}}";
        String input = HANDSHAKE + String.join("\n", malformed) + "\n\n"
                + IntStream.rangeClosed(1, 50)
                        .mapToObj(id -> call.replace("#", "" + id))
                        .collect(Collectors.joining("\r\n"));
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        ToolServer.serve(
                (method, path, body) -> "{\"total\":0}",
                Access.READ_ONLY,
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
