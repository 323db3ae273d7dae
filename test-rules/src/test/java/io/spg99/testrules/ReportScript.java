package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** Runs a script of this module, which must succeed. */
final class ReportScript {

    private ReportScript() {}

    static List<String> run(String... scriptAndArguments) throws IOException, InterruptedException {
        Process script = new ProcessBuilder(Stream.concat(Stream.of("sh"), Stream.of(scriptAndArguments))
                        .toList())
                .redirectErrorStream(true)
                .start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, script.waitFor(), output);
        return output.lines().toList();
    }
}
