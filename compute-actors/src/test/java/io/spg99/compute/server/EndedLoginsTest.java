package io.spg99.compute.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node renames the files of the logins that the catalog no longer has. */
class EndedLoginsTest {

    private static final String VALID = "a".repeat(20);
    private static final String REVOKED = "b".repeat(20);

    @TempDir
    Path run;

    private final List<Set<String>> questions = new ArrayList<>();
    private Supplier<CompletionStage<Set<String>>> answer = () -> CompletableFuture.completedStage(Set.of(VALID));

    private void check(Duration later) {
        new EndedLogins(
                        () -> RunDirectory.children(run),
                        ids -> {
                            questions.add(ids);
                            return answer.get();
                        },
                        Clock.offset(Clock.systemUTC(), later))
                .check();
    }

    private void announce(String server, String id) throws IOException {
        Files.createFile(Files.createDirectories(run.resolve(server).resolve(EndedLogins.DIRECTORY))
                .resolve(id));
    }

    private List<String> filesOf(String server) {
        return RunDirectory.children(run.resolve(server).resolve(EndedLogins.DIRECTORY)).stream()
                .map(file -> file.getFileName().toString())
                .sorted()
                .toList();
    }

    @Test
    void givenLoginsOnTwoServers_thenOneQuestionEndsTheRevokedOneOnBoth() throws IOException {
        announce("writer", VALID);
        announce("writer", REVOKED);
        announce("replica", REVOKED);

        check(Duration.ZERO);
        check(Duration.ZERO);

        assertEquals(List.of(Set.of(VALID, REVOKED), Set.of(VALID)), questions);
        assertEquals(List.of(VALID, REVOKED + ".ended"), filesOf("writer"));
        assertEquals(List.of(REVOKED + ".ended"), filesOf("replica"));
    }

    @Test
    void givenTheCatalogIsAway_thenNoLoginEnds() throws IOException {
        announce("writer", REVOKED);
        answer = () -> {
            throw new IllegalStateException("away, by the test");
        };

        check(Duration.ZERO);

        assertEquals(List.of(REVOKED), filesOf("writer"));
    }

    @Test
    void givenLoginsThatNoBackendUses_thenTheirFilesGoAndTheCatalogIsLeftAlone() throws IOException {
        announce("writer", VALID);
        announce("writer", REVOKED + ".ended");
        announce("writer", "other");

        check(EndedLogins.KEPT_UNUSED.multipliedBy(2));
        check(Duration.ZERO);

        assertEquals(List.of("other"), filesOf("writer"));
        assertEquals(1, questions.size());
    }
}
