package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The lines of docs/reference/http-api.md work as they stand there, one after the other, and leave out no request. */
@ExtendWith(SharedDev.class)
class ApiDocumentIT {

    private static final Path DOCUMENT = Path.of("../docs/reference/http-api.md");

    @Test
    void everyLineWorks(DevProcess dev, @TempDir Path directory) throws IOException, InterruptedException {
        assumeTrue(
                new ProcessBuilder("bash", "-c", "command -v curl && command -v jq && command -v openssl")
                                .start()
                                .waitFor()
                        == 0,
                "needs bash, curl, jq and openssl");
        Matcher blocks = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL).matcher(Files.readString(DOCUMENT));
        StringBuilder script = new StringBuilder("set -euo pipefail\n");
        while (blocks.find()) {
            if (!blocks.group(1).startsWith("API=")) { // it reads the dev.json of a reader's directory
                script.append(blocks.group(1));
            }
        }
        ProcessBuilder shell = new ProcessBuilder("bash", "-c", script.toString())
                .directory(directory.toFile())
                .redirectErrorStream(true);
        shell.environment().put("API", dev.get("api_url"));
        shell.environment().put("KEY", dev.get("api_key"));
        Process run = shell.start();
        String output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, run.waitFor(), output);
    }

    @Test
    void everyPathIsThere(DevProcess dev) throws IOException {
        String document = Files.readString(DOCUMENT);
        JsonNode paths = new ApiClient(dev.get("api_url"), dev.get("api_key"))
                .get("/v2/openapi.json")
                .body()
                .path("paths");
        List<String> missing = new ArrayList<>();
        paths.fieldNames().forEachRemaining(path -> {
            String pattern = Pattern.quote("$API" + path).replaceAll("\\{\\w+}", "\\\\E[\\\\w\\$-]+\\\\Q");
            if (!Pattern.compile(pattern).matcher(document).find()) {
                missing.add(path);
            }
        });
        assertEquals(List.of(), missing);
    }
}
