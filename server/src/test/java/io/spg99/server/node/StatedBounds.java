package io.spg99.server.node;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rules of {@code message-bounds.txt}, which explains their form. */
final class StatedBounds {

    enum Kind {
        TEXT,
        NAME,
        HEX,
        WORD,
        BYTES,
        ITEMS,
        EITHER,
        OR,
        CUT,
        LOCAL
    }

    record Bound(Kind kind, int size, int budget) {}

    private StatedBounds() {}

    /** @param classes those whose constants a rule may name */
    static Map<String, Bound> read(List<Class<?>> classes) throws IOException, IllegalAccessException {
        Map<String, List<Class<?>>> named = classes.stream().collect(Collectors.groupingBy(MessageFields::name));
        Map<String, Bound> bounds = new TreeMap<>();
        String rules = Files.readString(Path.of("src/test/resources/message-bounds.txt"))
                .replaceAll("#.*", "")
                .replaceAll("\n +", " ");
        for (String rule : rules.strip().split("\n+", -1)) {
            String[] sides = rule.split(": ", 2);
            String[] words = sides[0].split(" ", -1);
            Bound bound = new Bound(
                    Kind.valueOf(words[0].toUpperCase(Locale.ROOT)),
                    words.length > 1 ? evaluate(words[1], named) : 0,
                    words.length > 2 ? evaluate(words[2], named) : Integer.MAX_VALUE);
            for (String field : sides[1].split(" ", -1)) {
                if (bounds.put(field, bound) != null) {
                    throw new IllegalArgumentException("a field has two bounds: " + field);
                }
            }
        }
        return bounds;
    }

    private static int evaluate(String size, Map<String, List<Class<?>>> named) throws IllegalAccessException {
        for (char operator : new char[] {'+', '/', '*'}) {
            int at = size.lastIndexOf(operator);
            if (at > 0) {
                int left = evaluate(size.substring(0, at), named);
                int right = evaluate(size.substring(at + 1), named);
                return switch (operator) {
                    case '+' -> left + right;
                    case '/' -> left / right;
                    default -> left * right;
                };
            }
        }
        int dot = size.lastIndexOf('.');
        if (dot < 0) {
            return Integer.parseInt(size);
        }
        Field constant = named.getOrDefault(size.substring(0, dot), List.of()).stream()
                .flatMap(type -> Stream.of(type.getDeclaredFields()))
                .filter(field -> field.getName().equals(size.substring(dot + 1)))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no such constant: " + size));
        constant.setAccessible(true);
        return constant.getInt(null);
    }
}
