package io.spg99.control.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.Durations;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.lifecycle.model.Profile;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the JSON object of a request field by field. Every error names its field, and {@code null} counts as absent.
 */
public final class JsonBody {

    /** Stands for the body of a request that has none. */
    static final byte[] NOTHING = {'{', '}'};

    public static final JsonBody EMPTY = parse(NOTHING, List.of());

    private static final Pattern EMAIL = Pattern.compile("[^@\\s]+@[^@\\s]+");

    /** The maximum length of free text, such as the name of a key. */
    private static final int LABEL_LENGTH = 200;

    private final ObjectNode object;

    private JsonBody(ObjectNode object) {
        this.object = object;
    }

    /** @throws ApiError if the text is not one JSON object, or has a field that is not in {@code known} */
    public static JsonBody parse(byte[] utf8, List<String> known) {
        JsonNode root = read(utf8);
        if (!(root instanceof ObjectNode object)) {
            throw ApiError.badRequest("the body must be one JSON object, like {\"name\": \"demo\"}");
        }
        return withOnly(object, known);
    }

    private static JsonBody withOnly(ObjectNode object, List<String> known) {
        object.fieldNames().forEachRemaining(field -> {
            if (!known.contains(field)) {
                throw ApiError.unknownField(
                        field,
                        "unknown field \"" + shorten(field) + "\": valid fields are " + String.join(", ", known));
            }
        });
        return new JsonBody(object);
    }

    private static JsonNode read(byte[] utf8) {
        try {
            return ApiJson.MAPPER.readTree(utf8);
        } catch (JsonProcessingException e) {
            String where = e.getLocation() == null
                    ? ""
                    : " at line " + e.getLocation().getLineNr() + ", column "
                            + e.getLocation().getColumnNr();
            throw ApiError.badRequest(
                    "the body is not valid JSON" + where + ": send one JSON object, with each field once");
        } catch (java.io.IOException e) {
            throw ApiError.badRequest("the body is not valid UTF-8: send JSON in UTF-8");
        }
    }

    /** Shortens a client's text before an error message repeats it. */
    private static String shorten(String text) {
        return text.length() <= 40 ? text : text.substring(0, 40) + "…";
    }

    private Optional<JsonNode> node(String field) {
        return Optional.ofNullable(object.get(field)).filter(node -> !node.isNull());
    }

    private Optional<JsonNode> node(String field, Predicate<JsonNode> valid, String rule) {
        if (!node(field).map(valid::test).orElse(true)) {
            throw ApiError.field(field, rule);
        }
        return node(field);
    }

    public Optional<String> text(String field) {
        return node(field, JsonNode::isTextual, "must be a string").map(JsonNode::textValue);
    }

    /** Reads free text, which must be one short line that is not blank. */
    public Optional<String> label(String field) {
        return text(field).map(text -> {
            if (text.isBlank() || text.length() > LABEL_LENGTH || text.chars().anyMatch(Character::isISOControl)) {
                throw ApiError.field(field, "must be one line of 1 to " + LABEL_LENGTH + " characters");
            }
            return text.strip();
        });
    }

    /** The check is loose, because only a mail that arrives proves an address. */
    public Optional<String> email(String field) {
        String rule = "must be an email address, such as ada@example.com";
        return label(field).map(parsed(field, text -> Optional.of(text).filter(EMAIL.asMatchPredicate()), rule));
    }

    /** Reads one of the words that {@code parser} knows. */
    public <T> Optional<T> word(String field, Function<String, Optional<T>> parser, List<String> known) {
        return text(field).map(parsed(field, parser, "must be one of " + String.join(", ", known)));
    }

    /** Reads a string or a number with {@code parser}. In an error, {@code rule} follows the field's name. */
    public <T> Optional<T> value(String field, Function<String, Optional<T>> parser, String rule) {
        return node(field).map(JsonNode::asText).map(parsed(field, parser, rule));
    }

    /**
     * Like {@link #value}, for a parser that accepts the empty text. {@link #value} would pass an array or an object as
     * that text.
     */
    public <T> Optional<T> scalar(String field, Function<String, Optional<T>> parser, String rule) {
        return node(field)
                .map(node -> node.isValueNode() ? node.asText() : node.toString())
                .map(parsed(field, parser, rule));
    }

    /**
     * Reads an inner object. Its fields are named with their path, like {@code from.at}, in {@code known} and
     * afterwards.
     */
    public Optional<JsonBody> object(String field, List<String> known, String example) {
        return node(field, JsonNode::isObject, "must be an object, like " + example)
                .map(node -> {
                    ObjectNode inner = ApiJson.MAPPER.createObjectNode();
                    node.properties().forEach(entry -> inner.set(field + "." + entry.getKey(), entry.getValue()));
                    return withOnly(inner, known);
                });
    }

    /** Reads an array of words that {@code parser} knows. It is empty if the field is absent. */
    public <T> List<T> words(String field, Function<String, Optional<T>> parser, List<String> known) {
        String rule = "must be a list with values from " + String.join(", ", known);
        return node(field, JsonNode::isArray, rule).stream()
                .flatMap(JsonNode::valueStream)
                .map(JsonNode::asText)
                .map(parsed(field, parser, rule))
                .toList();
    }

    /** Reads an object whose values are all strings. It is empty if the field is absent. */
    public Map<String, String> texts(String field) {
        Map<String, String> texts = new LinkedHashMap<>();
        Predicate<JsonNode> valid =
                node -> node.isObject() && node.valueStream().allMatch(JsonNode::isTextual);
        node(field, valid, "must be an object of strings")
                .ifPresent(node -> node.forEachEntry((name, value) -> texts.put(name, value.textValue())));
        return texts;
    }

    /** Reads any text. It is for values that are looked up and never shown. */
    public Optional<String> secret(String field) {
        return text(field).filter(text -> !text.isEmpty());
    }

    /** Returns a text that has been checked already, for a log or an event. */
    public Optional<String> shown(String field) {
        return node(field).filter(JsonNode::isTextual).map(JsonNode::textValue);
    }

    /** Returns the whole body. It may contain secrets, so it must not be logged. */
    public String text() {
        return object.toString();
    }

    /** Returns the whole body, which the caller must not change. It may contain secrets. */
    public JsonNode tree() {
        return object;
    }

    public boolean has(String field) {
        return node(field).isPresent();
    }

    /** Returns true if the field is there with the value {@code null}, which the other methods treat as absent. */
    public boolean isNull(String field) {
        return object.path(field).isNull();
    }

    public static ApiError missing(String field) {
        return ApiError.field(field, "is missing");
    }

    public String name(String field) {
        String name = text(field).orElseThrow(() -> missing(field));
        if (!ObjectName.isValid(name)) {
            throw ApiError.field(field, "is invalid: " + ObjectName.RULE);
        }
        return name;
    }

    public Optional<Boolean> bool(String field) {
        return node(field, JsonNode::isBoolean, "must be true or false").map(JsonNode::booleanValue);
    }

    public Optional<Profile> profile(String field) {
        return text(field).map(parsed(field, Profile::parse, "must be one of " + Arrays.toString(Profile.values())));
    }

    /** Reads a time in the future, or a duration from now. */
    public Optional<Instant> expiry(String field) {
        try {
            return future(
                    field,
                    "must be a time in the future, with a zone like 2099-12-31T09:00:00Z,"
                            + " a duration like \"24h\" or \"in 2 days\", or null for no expiry");
        } catch (ApiError e) {
            throw e.mentioning("null");
        }
    }

    public Optional<Instant> future(String field, String rule) {
        shown(field).flatMap(Durations::ambiguity).ifPresent(advice -> {
            throw ApiError.field(field, "is ambiguous: " + advice);
        });
        Instant now = ClusterClock.now().truncatedTo(ChronoUnit.MILLIS);
        return value(field, text -> ApiTimes.parseFuture(text, now).filter(now::isBefore), rule);
    }

    /** Reads a number of writers, which is 0 or 1. */
    public Optional<Boolean> scale(String field) {
        Predicate<JsonNode> valid = node -> node.isInt() && node.intValue() >= 0 && node.intValue() <= 1;
        return node(field, valid, "must be 0 (no writer) or 1 (a writer)").map(node -> node.intValue() == 1);
    }

    private static <T> Function<String, T> parsed(
            String field, Function<String, Optional<T>> parser, String complaint) {
        return text -> parser.apply(text).orElseThrow(() -> ApiError.field(field, complaint));
    }

    /** Reads an array of strings, or one string with commas between the items. Null is the empty list. */
    public Optional<List<String>> list(String field) {
        if (isNull(field)) {
            return Optional.of(List.of());
        }
        return node(field)
                .map(node -> node.isTextual()
                        ? Stream.of(node.textValue().split("[,\\s]+"))
                                .filter(item -> !item.isEmpty())
                                .toList()
                        : items(field, node));
    }

    private static List<String> items(String field, JsonNode array) {
        if (!array.isArray()) {
            throw ApiError.field(field, "must be an array of strings");
        }
        return array.valueStream().map(item -> item.asText().strip()).toList();
    }
}
