package io.spg99.testing.selection;

import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The source file of a test class or of a fixture.
 *
 * @param words all words outside its comments, among which are the names of the classes and files that it uses
 */
record TestSource(ProjectFile file, List<TestMethod> methods, Set<String> words) {

    private static final Pattern COMMENT = Pattern.compile("\\s*(?://|/\\*|\\*).*");
    private static final Pattern WORD = Pattern.compile("\\w+(?:-\\w+)*(?:\\.(?:md|json|yml|conf|sql|js)\\b)?");

    static TestSource parse(String path, List<String> lines) {
        Set<String> words = lines.stream()
                .filter(COMMENT.asMatchPredicate().negate())
                .flatMap(line -> WORD.matcher(line.replace("io.spg99.", "")).results())
                .map(MatchResult::group)
                .collect(Collectors.toUnmodifiableSet());
        return new TestSource(new ProjectFile(path), TestMethod.parse(lines), words);
    }

    static String names(Stream<TestSource> tests) {
        String names = tests.map(TestSource::name).collect(Collectors.joining(" "));
        return names.isEmpty() ? "none" : names;
    }

    String name() {
        return file.name();
    }

    boolean isIntegrationTest() {
        return name().endsWith("IT");
    }

    boolean isUnitTest() {
        return name().endsWith("Test");
    }

    /** Whether only {@code -Plong} or a share runs this class. */
    boolean isLong() {
        return !methods.isEmpty() && methods.stream().allMatch(TestMethod::isLong);
    }

    @Override
    public String toString() {
        return name();
    }
}
