package io.spg99.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * In a list that is drawn by position, a tick or the focus passes to another item when the list changes. This test reads the
 * sources, and follows a call into one function of the same file.
 */
class KeyedListsTest {

    /** A list in a template. One that begins with a constant or a literal cannot change. */
    private static final Pattern BY_POSITION =
            Pattern.compile("\\$\\{\\s*(?![A-Z_]{2,}\\.map|\\[|Object\\.\\w+\\([A-Z_]+\\))[^`{}]*?\\.map\\(");

    private static final Pattern CONTROL = Pattern.compile("<(?:a|button|details|input|select|textarea)\\b");

    private static final Pattern NAME = Pattern.compile("\\b\\w+(?:View|Button)\\b");

    private static final Pattern TABLE_WITH_BUTTONS =
            Pattern.compile("listView\\((?:\\[[^]]*'actions'[^]]*]), \\w+\\)");

    /** Returns the text from an opening bracket to the one that closes it. */
    private static String enclosed(String source, int start) {
        int depth = 0;
        for (int i = start; i < source.length(); i++) {
            depth += "({".indexOf(source.charAt(i)) >= 0 ? 1 : ")}".indexOf(source.charAt(i)) >= 0 ? -1 : 0;
            if (depth == 0) {
                return source.substring(start, i + 1);
            }
        }
        return source.substring(start);
    }

    private static boolean hasControl(String source, String arguments) {
        Stream<String> called = NAME.matcher(arguments)
                .results()
                .flatMap(name -> Pattern.compile("(?m)\\b" + name.group() + "\\(.*\\) \\{$")
                        .matcher(source)
                        .results())
                .map(definition -> enclosed(source, definition.end() - 1));
        return Stream.concat(Stream.of(arguments), called).anyMatch(CONTROL.asPredicate());
    }

    private static List<String> unkeyed(String source) {
        return Stream.concat(
                        BY_POSITION
                                .matcher(source)
                                .results()
                                .filter(list -> hasControl(source, enclosed(source, list.end() - 1))),
                        TABLE_WITH_BUTTONS.matcher(source).results())
                .map(MatchResult::group)
                .toList();
    }

    @Test
    void everyListWithAControlIsDrawnByKey() throws IOException {
        List<String> found = new ArrayList<>();
        for (Path file : ConsoleSourcesTest.sources("*.js")) {
            unkeyed(Files.readString(file)).forEach(list -> found.add(file.getFileName() + ": " + list));
        }
        assertEquals("", String.join("\n", found), "Draw these with byKey, or give listView their keys.");
    }

    @Test
    void theCheckFindsControlsInTheListAndInAFunctionThatItCalls() {
        assertEquals(
                1,
                unkeyed("${ALL.map((one) => html`<input />`)} ${some.map((one) => html`<input />`)}")
                        .size());
        assertEquals(
                1,
                unkeyed("${some.map(rowView)}\nfunction rowView(one) {\n  return html`<button>`;\n}")
                        .size());
        assertEquals(
                0,
                unkeyed("${some.map((one) => html`<li>${one}</li>`)} <button>").size());
    }
}
