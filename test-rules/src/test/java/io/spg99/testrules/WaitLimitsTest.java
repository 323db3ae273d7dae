package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A wait in a unit test has the limit {@link WaitLimits#HANG}, because a busy machine reaches any shorter one. */
class WaitLimitsTest {

    private static final Set<String> INTEGRATION_MODULES = Set.of("multi-jvm-tests", "benchmarks");

    private static final Pattern LIMITED_WAIT = Pattern.compile(String.join(
            "|",
            "\\.atMost\\(",
            "@Timeout\\(",
            "assertTimeout\\w*\\(",
            "\\.(get|await|awaitTermination|waitFor|poll|tryAcquire|orTimeout)\\([^,]*,\\s*(TimeUnit\\.|[A-Z]*SECONDS\\))",
            "\\.(setSoTimeout|getNotifications|join)\\([1-9]",
            "\\.(timeout|join|waitFor|receiveMessage|expectMessage|awaitAssert|fishForMessage)\\(\\s*Duration\\.of",
            "\\.(expectMessageClass|expectTerminated|receiveSeveralMessages)\\([^,()]*,\\s*Duration\\.of"));

    /** A wait that is expected to reach its limit may be short. */
    private static final Pattern ALLOWED =
            Pattern.compile("\\bHANG|// Own limit: \\S|TimeoutException\\.class|assertNull\\(|assertEquals\\(\\s*null");

    private static boolean hasOwnLimit(String statement) {
        return LIMITED_WAIT.matcher(statement).find()
                && !ALLOWED.matcher(statement).find();
    }

    private static List<Path> unitTestSources() throws IOException {
        List<Path> sources = new ArrayList<>();
        try (Stream<Path> modules = Files.list(Path.of(".."))) {
            for (Path module : modules.toList()) {
                Path tests = module.resolve("src/test/java");
                if (Files.isDirectory(tests)
                        && !INTEGRATION_MODULES.contains(module.getFileName().toString())) {
                    try (Stream<Path> files = Files.walk(tests)) {
                        files.filter(file -> file.toString().endsWith(".java") && !file.endsWith("WaitLimitsTest.java"))
                                .forEach(sources::add);
                    }
                }
            }
        }
        return sources;
    }

    @Test
    void givenTheUnitTests_thenNoWaitHasALimitOfItsOwnWithoutAReason() throws IOException {
        List<Path> sources = unitTestSources();
        List<String> found = new ArrayList<>();
        for (Path source : sources) {
            // Each part is a statement, or the head of a block, with the comments before it.
            Pattern.compile("[;{]\n")
                    .splitAsStream(Files.readString(source))
                    .filter(WaitLimitsTest::hasOwnLimit)
                    .forEach(statement -> found.add(source.getFileName() + ": " + statement.strip()));
        }

        assertTrue(sources.size() > 100, "the scan finds the tests of all modules");
        assertEquals(
                List.of(),
                found,
                "Remove the limit, or use WaitLimits.HANG. If the test needs it, put \"// Own limit: REASON\" before the statement.");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "await().atMost(PATIENCE).until(done)",
                "answer.get(3, TimeUnit.SECONDS)",
                "latch.await(LIMIT.toSeconds(), SECONDS)",
                "socket.setSoTimeout(5_000)",
                "probe.receiveMessage(Duration.ofSeconds(5))",
                "probe.expectMessageClass(Reply.class, Duration.ofMillis(50))"
            })
    void givenAWaitWithALimitOfItsOwn_thenItIsFoundUnlessItHasAReason(String statement) {
        assertTrue(hasOwnLimit(statement));
        assertFalse(hasOwnLimit("// Own limit: the product guarantees it.\n" + statement));
    }
}
