package io.spg99.client.io;

import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node of Jackson's tree, as commands read it. The server may be newer than this client, so a missing field is
 * {@code null} in JSON's sense, and its text is empty.
 */
public record Json(JsonNode node) {

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    public static final Json NULL = new Json(NODES.nullNode());

    /** JSON allows these control and direction characters in strings, but a terminal would interpret them. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\x7f-\\x9f\\u2028-\\u202e\\u2066-\\u2069]");

    /** A number with more zeros keeps its exponent, because 1E+999999999 would take a gigabyte. */
    private static final int MOST_ZEROS = 9999;

    /** This is a separate class, so that help and completion start without the mapper. */
    private static final class Jackson {

        /** A number keeps its digits: 0.10 stays 0.10. */
        static final ObjectMapper MAPPER = JsonMapper.builder(new JsonFactoryBuilder()
                        .addDecorator((_, generator) -> new PlainNumbers(generator))
                        .build())
                .disable(MapperFeature.USE_ANNOTATIONS)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .enable(JsonNodeFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                .build();
    }

    /** Jackson's own option for this fails on a number that is too long without its exponent. */
    private static final class PlainNumbers extends JsonGeneratorDelegate {

        PlainNumbers(JsonGenerator generator) {
            super(generator);
        }

        @Override
        public void writeNumber(BigDecimal number) throws IOException {
            writeNumber(digits(number));
        }
    }

    private static String digits(BigDecimal number) {
        return Math.abs((long) number.scale()) > MOST_ZEROS ? number.toString() : number.toPlainString();
    }

    /** Any other value than a number or a truth value becomes its text. */
    public static Json of(Object scalar) {
        if (scalar instanceof Boolean flag) {
            return new Json(NODES.booleanNode(flag));
        } else if (scalar instanceof Integer number) {
            return new Json(NODES.numberNode(number));
        } else if (scalar instanceof Long number) {
            return new Json(NODES.numberNode(number));
        } else if (scalar instanceof Double number) {
            return new Json(NODES.numberNode(number));
        }
        String text = scalar.toString();
        return new Json(scalar instanceof Number ? NODES.numberNode(new BigDecimal(text)) : NODES.textNode(text));
    }

    public static Json list(List<Json> items) {
        return new Json(NODES.arrayNode().addAll(items.stream().map(Json::node).toList()));
    }

    /** An object to be filled with {@link #with}. */
    public static Json object() {
        return new Json(NODES.objectNode());
    }

    public Json with(String field, Object value) {
        ((ObjectNode) node).set(field, (value instanceof Json json ? json : of(value)).node);
        return this;
    }

    public void remove(Collection<String> fields) {
        ((ObjectNode) node).remove(fields);
    }

    public void retain(Collection<String> fields) {
        ((ObjectNode) node).retain(fields);
    }

    /** @throws Failure if it is not one JSON value */
    public static Json parse(String text) {
        try {
            return orNull(Jackson.MAPPER.readTree(text));
        } catch (JsonProcessingException e) {
            // The parser's own message quotes the text, which may be a key.
            JsonLocation at = e.getLocation();
            throw Failure.failed("this is not JSON"
                    + (at == null ? "" : " at line %d, column %d".formatted(at.getLineNr(), at.getColumnNr())));
        }
    }

    private static Json orNull(JsonNode node) {
        return node.isMissingNode() ? NULL : new Json(node);
    }

    public Json get(String field) {
        return orNull(node.path(field));
    }

    /** Returns both fields for {@code a/b}, as a name writes them, and the field of a field for {@code a.b}. */
    public Json at(String path) {
        int dot = path.indexOf('.');
        if (dot >= 0) {
            return get(path.substring(0, dot)).at(path.substring(dot + 1));
        }
        int slash = path.indexOf('/');
        return slash < 0
                ? get(path)
                : of(get(path.substring(0, slash)).text() + "/"
                        + get(path.substring(slash + 1)).text());
    }

    public String text(String field) {
        return get(field).text();
    }

    public double number(String field) {
        return get(field).number();
    }

    public List<Json> items(String field) {
        return get(field).items();
    }

    public boolean isNull(String field) {
        return get(field).isNull();
    }

    public boolean isTrue(String field) {
        return get(field).isTrue();
    }

    public boolean has(String field) {
        return node.has(field);
    }

    /** Returns a copy that cannot be changed, in the order of the fields. */
    public Map<String, Json> fields() {
        Map<String, Json> fields = new LinkedHashMap<>();
        node.forEachEntry((field, value) -> fields.put(field, new Json(value)));
        return Collections.unmodifiableMap(fields);
    }

    public List<Json> items() {
        return node.isArray() ? node.valueStream().map(Json::new).toList() : List.of();
    }

    public boolean isNull() {
        return node.isNull();
    }

    public boolean isObject() {
        return node.isObject();
    }

    public boolean isTrue() {
        return node.booleanValue();
    }

    /** Returns the number, or 0 if the node is not a number. */
    public double number() {
        return node.doubleValue();
    }

    /** Returns a scalar as a word, a list as words with commas, and an object as JSON. */
    public String text() {
        return switch (node.getNodeType()) {
            case ARRAY -> String.join(", ", items().stream().map(Json::text).toList());
            case OBJECT -> line();
            case NULL -> "";
            default -> node.isBigDecimal() ? digits(node.decimalValue()) : node.asText();
        };
    }

    /** Returns the JSON text in one line. */
    public String line() {
        return write(Jackson.MAPPER.writer());
    }

    /** Returns the JSON text with indentation, for people. */
    public String pretty() {
        DefaultIndenter indenter = new DefaultIndenter("  ", "\n");
        Separators separators = Separators.createDefaultInstance()
                .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                .withArrayEmptySeparator("")
                .withObjectEmptySeparator("");
        return write(Jackson.MAPPER.writer(new DefaultPrettyPrinter(separators)
                .withObjectIndenter(indenter)
                .withArrayIndenter(indenter)));
    }

    private String write(ObjectWriter writer) {
        try {
            return printable(writer.writeValueAsString(node));
        } catch (JsonProcessingException e) {
            throw Failure.failed("a value cannot be written as JSON: " + e.getOriginalMessage());
        }
    }

    /** Escapes the characters of a JSON text that a terminal would interpret. */
    public static String printable(String json) {
        return UNPRINTABLE
                .matcher(json)
                .replaceAll(found -> "\\\\u%04X".formatted((int) found.group().charAt(0)));
    }

    /** Returns the plain Java values that the libraries for YAML take. */
    @Nullable
    Object toJava() {
        return Jackson.MAPPER.convertValue(node, Object.class);
    }

    @Override
    public String toString() {
        return line();
    }

    public static Map<String, Json> byName(List<Json> objects) {
        Map<String, Json> byName = new LinkedHashMap<>();
        objects.forEach(object -> byName.put(object.text("name"), object));
        return byName;
    }
}
