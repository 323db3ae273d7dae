package io.spg99.client;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A JSON value. Reading is forgiving, since a server may be older or newer than this client: what is not there is {@code null} in
 * JSON's sense, and its text is empty.
 */
final class Json {

    static final Json NULL = new Json(Optional.empty(), Map.of(), List.of(), Kind.SCALAR);

    private static final JsonFactory FACTORY = new JsonFactory();

    /** JSON allows these control and direction characters in strings, but a terminal would obey them. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\x7f-\\x9f\\u2028-\\u202e\\u2066-\\u2069]");

    private enum Kind {
        SCALAR,
        LIST,
        OBJECT
    }

    /** String, Number or Boolean; empty for {@code null}. */
    private final Optional<Object> scalar;

    private final Map<String, Json> fields;
    private final List<Json> items;
    private final Kind kind;

    private Json(Optional<Object> scalar, Map<String, Json> fields, List<Json> items, Kind kind) {
        this.scalar = scalar;
        this.fields = fields;
        this.items = items;
        this.kind = kind;
    }

    static Json of(Object scalar) {
        return new Json(Optional.of(scalar), Map.of(), List.of(), Kind.SCALAR);
    }

    static Json list(List<Json> items) {
        return new Json(Optional.empty(), Map.of(), items, Kind.LIST);
    }

    /** An object to be filled with {@link #with}. */
    static Json object() {
        return new Json(Optional.empty(), new LinkedHashMap<>(), List.of(), Kind.OBJECT);
    }

    Json with(String field, Object value) {
        fields.put(field, value instanceof Json json ? json : of(value));
        return this;
    }

    /** @throws Failure if it is not one JSON value */
    static Json parse(String text) {
        try (JsonParser parser = FACTORY.createParser(text)) {
            if (parser.nextToken() == null) {
                return NULL;
            }
            Json value = read(parser);
            if (parser.nextToken() != null) {
                throw Failure.failed("there is something after the end of the JSON value, at line "
                        + parser.currentLocation().getLineNr());
            }
            return value;
        } catch (JsonProcessingException e) {
            // The parser's own message quotes the text, which may be a key.
            JsonLocation at = e.getLocation();
            throw Failure.failed("this is not JSON"
                    + (at == null ? "" : " at line %d, column %d".formatted(at.getLineNr(), at.getColumnNr())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Json read(JsonParser parser) throws IOException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> {
                Json object = object();
                while (parser.nextToken() != JsonToken.END_OBJECT) {
                    String field = parser.currentName();
                    parser.nextToken();
                    object.with(field, read(parser));
                }
                yield object;
            }
            case START_ARRAY -> {
                List<Json> items = new ArrayList<>();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    items.add(read(parser));
                }
                yield list(items);
            }
            case VALUE_NULL -> NULL;
            case VALUE_TRUE -> of(true);
            case VALUE_FALSE -> of(false);
            case VALUE_NUMBER_INT -> of(parser.getNumberValue());
            // As it was written: 0.10 stays 0.10.
            case VALUE_NUMBER_FLOAT -> of(parser.getDecimalValue());
            default -> of(parser.getText());
        };
    }

    Json get(String field) {
        return fields.getOrDefault(field, NULL);
    }

    /** Returns both fields for {@code a/b}, as a name writes them, and the field of a field for {@code a.b}. */
    Json at(String path) {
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

    String text(String field) {
        return get(field).text();
    }

    double number(String field) {
        return get(field).number();
    }

    List<Json> items(String field) {
        return get(field).items();
    }

    boolean isNull(String field) {
        return get(field).isNull();
    }

    boolean isTrue(String field) {
        return get(field).isTrue();
    }

    boolean has(String field) {
        return fields.containsKey(field);
    }

    Map<String, Json> fields() {
        return fields;
    }

    List<Json> items() {
        return items;
    }

    boolean isNull() {
        return kind == Kind.SCALAR && scalar.isEmpty();
    }

    boolean isObject() {
        return kind == Kind.OBJECT;
    }

    boolean isTrue() {
        return scalar.equals(Optional.of(true));
    }

    /** 0 if it is not a number. */
    double number() {
        return scalar.orElse(0) instanceof Number number ? number.doubleValue() : 0;
    }

    /** A scalar as a word, a list as words with commas, an object as JSON. */
    String text() {
        return switch (kind) {
            case SCALAR ->
                scalar.map(value -> value instanceof BigDecimal n ? n.toPlainString() : value.toString())
                        .orElse("");
            case LIST -> String.join(", ", items.stream().map(Json::text).toList());
            case OBJECT -> line();
        };
    }

    /** In one line. */
    String line() {
        return write(false);
    }

    /** In many lines, for people. */
    String pretty() {
        return write(true);
    }

    private String write(boolean pretty) {
        StringWriter text = new StringWriter();
        try (JsonGenerator generator = FACTORY.createGenerator(text)) {
            if (pretty) {
                DefaultIndenter indenter = new DefaultIndenter("  ", "\n");
                DefaultPrettyPrinter printer = new DefaultPrettyPrinter()
                        .withSeparators(Separators.createDefaultInstance()
                                .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                                .withArrayEmptySeparator("")
                                .withObjectEmptySeparator(""));
                printer.indentObjectsWith(indenter);
                printer.indentArraysWith(indenter);
                generator.setPrettyPrinter(printer);
            }
            write(generator);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return printable(text.toString());
    }

    /** Escapes the characters of a JSON text that would command a terminal. */
    static String printable(String json) {
        return UNPRINTABLE
                .matcher(json)
                .replaceAll(found -> "\\\\u%04X".formatted((int) found.group().charAt(0)));
    }

    private void write(JsonGenerator generator) throws IOException {
        switch (kind) {
            case OBJECT -> {
                generator.writeStartObject();
                for (Map.Entry<String, Json> field : fields.entrySet()) {
                    generator.writeFieldName(field.getKey());
                    field.getValue().write(generator);
                }
                generator.writeEndObject();
            }
            case LIST -> {
                generator.writeStartArray();
                for (Json item : items) {
                    item.write(generator);
                }
                generator.writeEndArray();
            }
            case SCALAR -> {
                if (scalar.isEmpty()) {
                    generator.writeNull();
                } else if (scalar.get() instanceof Boolean flag) {
                    generator.writeBoolean(flag);
                } else if (scalar.get() instanceof Number) {
                    generator.writeNumber(text());
                } else {
                    generator.writeString(text());
                }
            }
        }
    }

    /** As the libraries for YAML want it. */
    @Nullable
    Object toJava() {
        return switch (kind) {
            case SCALAR -> scalar.orElse(null);
            case LIST -> {
                List<@Nullable Object> list = new ArrayList<>();
                items.forEach(item -> list.add(item.toJava()));
                yield list;
            }
            case OBJECT -> {
                Map<String, @Nullable Object> map = new LinkedHashMap<>();
                fields.forEach((field, value) -> map.put(field, value.toJava()));
                yield map;
            }
        };
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Json json
                && kind == json.kind
                && scalar.equals(json.scalar)
                && fields.equals(json.fields)
                && items.equals(json.items);
    }

    @Override
    public int hashCode() {
        return line().hashCode();
    }

    @Override
    public String toString() {
        return line();
    }
}
