package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;

/** Shortens an answer so that it cannot fill the agent's context. The result is still JSON, and says that it is cut. */
final class AnswerLimit {

    /** This limit is about 10,000 tokens. */
    static final int MOST_BYTES = 40_000;

    static final String NOTE = "answer_truncated";

    private AnswerLimit() {}

    static String fit(ObjectNode whole) {
        if (bytes(whole) <= MOST_BYTES) {
            return whole.toString();
        }
        ObjectNode answer = JsonApi.object()
                .put(
                        NOTE,
                        "The ends of long lists and texts are left out to stay within %d bytes.".formatted(MOST_BYTES));
        answer.setAll(whole.deepCopy());
        for (int size = bytes(answer); size > MOST_BYTES; size = bytes(answer)) {
            shorten(answer, size - MOST_BYTES);
        }
        return answer.toString();
    }

    /** Shortens the largest list or text in a node. Objects keep all their fields, so an error is never lost. */
    private static JsonNode shorten(JsonNode node, int excess) {
        if (node instanceof ObjectNode object) {
            String largest = Collections.max(
                            object.properties(), Comparator.comparingInt(field -> bytes(field.getValue())))
                    .getKey();
            return object.set(largest, shorten(object.get(largest), excess));
        }
        int size = bytes(node);
        // At most half goes in one step, because another part may be the largest by then.
        double kept = Math.clamp(1 - (double) excess / size, 0.5, 0.95);
        if (node instanceof ArrayNode list) {
            for (int i = 0; i < list.size(); i++) {
                if (bytes(list.get(i)) > size / 2) {
                    list.set(i, shorten(list.get(i), excess));
                    return list;
                }
            }
            return list.arrayNode()
                    .addAll(list.valueStream()
                            .limit((long) (list.size() * kept))
                            .toList());
        }
        String text = node.asText();
        int characters = (int) (text.codePointCount(0, text.length()) * kept);
        return TextNode.valueOf(text.substring(0, text.offsetByCodePoints(0, characters)) + "…");
    }

    private static int bytes(JsonNode node) {
        return node.toString().getBytes(StandardCharsets.UTF_8).length;
    }
}
