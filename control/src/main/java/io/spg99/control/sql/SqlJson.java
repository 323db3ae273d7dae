package io.spg99.control.sql;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.spg99.control.http.ApiError;
import java.io.IOException;

/**
 * Reads the JSON of a request for SQL. A number stays the text that was sent, which {@code toString()} of its node
 * returns: converting it would change {@code 19.90}, {@code 1e3} or {@code -0.0} on its way to PostgreSQL.
 */
final class SqlJson {

    /** Each token takes memory beside its text, so a body of brackets would take many times its size. */
    private static final int MAX_TOKENS = 1_000_000;

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    /** The limit of the body bounds strings and numbers. */
    private static final JsonFactory PARSERS = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxTokenCount(MAX_TOKENS)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            .build();

    private SqlJson() {}

    /** @throws ApiError if the body is not exactly one JSON value */
    static JsonNode read(byte[] json) {
        try (JsonParser parser = PARSERS.createParser(json)) {
            if (parser.nextToken() == null) {
                return NODES.missingNode();
            }
            JsonNode value = value(parser);
            if (parser.nextToken() != null) {
                throw ApiError.badRequest(
                        "the body has more than one JSON value: send several statements as \"queries\"");
            }
            return value;
        } catch (StreamConstraintsException e) {
            throw ApiError.badRequest("the body has too many values or is nested too deeply: send it in parts");
        } catch (JsonProcessingException e) {
            throw ApiError.badRequest("the body is not valid JSON: send {\"query\": \"SELECT 1\", \"params\": []}");
        } catch (IOException e) {
            throw ApiError.badRequest("the body is not valid UTF-8: send JSON in UTF-8");
        }
    }

    /** The parser limits the depth. */
    private static JsonNode value(JsonParser parser) throws IOException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> {
                ObjectNode object = NODES.objectNode();
                for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                    parser.nextToken();
                    JsonNode value = value(parser);
                    JsonNode earlier = object.replace(name, value);
                    if (earlier != null && !earlier.equals(value)) {
                        throw ApiError.badRequest(
                                "a field of the body is given twice with different values: send it once");
                    }
                }
                yield object;
            }
            case START_ARRAY -> {
                ArrayNode array = NODES.arrayNode();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    array.add(value(parser));
                }
                yield array;
            }
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> NODES.rawValueNode(new RawValue(parser.getText()));
            case VALUE_STRING -> NODES.textNode(parser.getText());
            case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(parser.getBooleanValue());
            default -> NODES.nullNode();
        };
    }
}
