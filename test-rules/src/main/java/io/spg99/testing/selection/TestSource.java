package io.spg99.testing.selection;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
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

    String qualifiedName() {
        return pattern().replace('/', '.');
    }

    /** Returns the class in the form of Maven's {@code -Dtest}, with its package, because some names exist twice. */
    String pattern() {
        return file.path().replaceFirst(".*/src/test/java/(.*)\\.java", "$1");
    }

    /** Returns the pattern for only these methods. */
    String pattern(Predicate<TestMethod> chosen) {
        if (methods.stream().allMatch(chosen)) {
            return pattern();
        }
        return methods.stream()
                .filter(chosen)
                .map(TestMethod::name)
                .collect(Collectors.joining("+", pattern() + "#", ""));
    }

    boolean has(Predicate<TestMethod> kind) {
        return methods.stream().anyMatch(kind);
    }

    boolean isIntegrationTest() {
        return name().endsWith("IT");
    }

    boolean isUnitTest() {
        return name().endsWith("Test");
    }

    /** Whether a plain {@code mvn verify} runs no test of this class. A subclass may have only the mark and no methods. */
    boolean isSlow() {
        return words.contains("Slow") && !has(TestMethod::isQuick);
    }

    /** Whether {@code -Pall} runs no test of this class. */
    boolean isLong() {
        return !methods.isEmpty() && methods.stream().allMatch(TestMethod::isLong);
    }

    @Override
    public String toString() {
        return name();
    }
}
