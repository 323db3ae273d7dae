package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/**
 * A machine of a {@link Lab}. Its root runs scripts with bash, which ends at the first failure.
 *
 * @param init the host's ID of its first process
 */
record Machine(long init, Path console) {

    /** No variable of the developer gets in, so neither docker nor kubectl can reach anything of theirs. */
    static ProcessBuilder withOwnEnvironment(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "PATH", "/usr/sbin:/usr/bin:/share/bin",
                        "HOME", "/root",
                        "LC_ALL", "C.UTF-8",
                        "KUBECONFIG", "/share/kubeconfig",
                        "AWS_EC2_METADATA_DISABLED", "true"));
        return builder;
    }

    LabCommand start(String script) throws IOException {
        List<String> command = new ArrayList<>(List.of("nsenter", "--all", "--target=" + init));
        command.addAll(List.of("bash", "-e", "-o", "pipefail", "-c", "cd\n" + script));
        return LabCommand.start(withOwnEnvironment(command));
    }

    /** Returns the output of a script that must succeed. */
    String run(String script) throws IOException {
        return start(script).output(WaitLimits.HANG);
    }

    /** Returns the output of a script that must fail. */
    String refusal(String script) throws IOException {
        LabCommand.Result result = start(script).end(WaitLimits.HANG);
        assertNotEquals(0, result.code(), script + "\n" + result.output());
        return result.output();
    }

    /** Repeats a script until it succeeds. */
    void await(String script) {
        await(script, WaitLimits.HANG);
    }

    void await(String script, Duration limit) {
        Awaitility.await()
                .atMost(limit)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> {
                    LabCommand.Result result = start(script).end(WaitLimits.HANG);
                    assertEquals(
                            0,
                            result.code(),
                            script + "\n" + result.output() + "\nThe console:\n" + Files.readString(console));
                });
    }
}
