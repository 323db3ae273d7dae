package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/release} in a small repository, whose step {@code image} passes while the file "good" exists. */
@Slow.Deployment
@Ci
class ReleaseScriptTest {

    private static final String COMMIT =
            "git -c user.name=test -c user.email=test@example.com commit -qm step --allow-empty";

    @TempDir
    Path home;

    @BeforeEach
    void makeRepository() throws Exception {
        run(0, """
                mkdir -p project/.ci project/test-rules && cd project && git init -q
                cp "$SCRIPTS/release" "$SCRIPTS/steps" .ci
                printf '#!/bin/sh\\n' | tee .ci/install >test-rules/check-newest-postgres.sh
                printf '#!/bin/sh\\necho ran >>"$HOME/runs"; test -f "$HOME/good"\\n' >.ci/image
                chmod +x .ci/* && git add . && %s
                """.formatted(COMMIT));
    }

    @Test
    void aPassCountsOnlyAtItsCommit_andOnlyForItsStep() throws Exception {
        run(0, "touch good && project/.ci/release image && project/.ci/release image");
        assertEquals(1, runs());
        assertTrue(run(1, "project/.ci/release --status").matches("(?s).*faults +not run.*image +passed.*"));

        run(0, "cd project && " + COMMIT);
        run(1, "project/.ci/release --status image");
        run(0, "project/.ci/release image");
        assertEquals(2, runs());
    }

    @Test
    void aFailedStepIsRepeatedOnlyAtAnotherCommit() throws Exception {
        assertTrue(run(1, "project/.ci/release image").contains(".ci/image ended with status 1"));
        run(1, "touch good && project/.ci/release image");
        assertEquals(1, runs());

        run(0, "cd project && " + COMMIT + " && .ci/release image");
    }

    @Test
    void anUnknownStepIsRefused() throws Exception {
        assertTrue(run(2, "project/.ci/release fault").contains("no option named fault."));
    }

    private int runs() throws IOException {
        return Files.readAllLines(home.resolve("runs")).size();
    }

    private String run(int status, String commands) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", commands)
                .directory(home.toFile())
                .redirectErrorStream(true);
        builder.environment().put("HOME", home.toString());
        builder.environment().put("SCRIPTS", Path.of("../.ci").toAbsolutePath().toString());
        Process shell = builder.start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(status, shell.waitFor(), output);
        return output;
    }
}
