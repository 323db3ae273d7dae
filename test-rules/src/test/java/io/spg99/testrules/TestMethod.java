package io.spg99.testrules;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A test method of any module. It is read from the sources, because this module is compiled before the others.
 *
 * @param annotations the first line of each annotation of the method and of its top-level class
 */
record TestMethod(String className, String name, List<String> annotations) {

    private static final Pattern CLASS = Pattern.compile("(?:public |final )*class (\\w+)\\b.*");
    private static final Pattern METHOD = Pattern.compile(" +(?:void|\\w+<Dynamic\\w+>) (\\w+)\\(.*");
    private static final Pattern MAKES_A_TEST =
            Pattern.compile("@(?:Test|TestFactory|ParameterizedTest|RepeatedTest|Property|Example)\\b.*");

    /** The formatter puts each annotation of a class or a method on a line of its own. */
    static List<TestMethod> parse(List<String> lines) {
        List<TestMethod> tests = new ArrayList<>();
        String className = "";
        List<String> ofClass = List.of();
        List<String> pending = new ArrayList<>();
        for (String line : lines) {
            Matcher type = CLASS.matcher(line);
            Matcher method = METHOD.matcher(line);
            if (line.strip().startsWith("@")) {
                pending.add(line.strip());
            } else if (type.matches()) {
                className = type.group(1);
                ofClass = List.copyOf(pending);
                pending.clear();
            } else if (method.matches()) {
                if (pending.stream().anyMatch(MAKES_A_TEST.asMatchPredicate())) {
                    pending.addAll(ofClass);
                    tests.add(new TestMethod(className, method.group(1), List.copyOf(pending)));
                }
                pending.clear();
            }
        }
        return tests;
    }

    boolean isLong() {
        return annotations.contains("@LongRunning");
    }

    List<String> suites() {
        return annotations.stream().filter(mark -> mark.startsWith("@Slow.")).toList();
    }

    boolean runsInCi() {
        return suites().isEmpty() || (annotations.contains("@Ci") && !isLong());
    }

    /** @param selector a class, or a class and a method after {@code #}, in which {@code *} is a wildcard */
    boolean matches(String selector) {
        String[] parts = selector.split("#", 2);
        return parts[0].equals(className) && (parts.length == 1 || name.matches(parts[1].replace("*", ".*")));
    }

    @Override
    public String toString() {
        return className + "#" + name;
    }
}
