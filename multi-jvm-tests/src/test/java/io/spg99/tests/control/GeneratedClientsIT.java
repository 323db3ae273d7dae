package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The API's description is good enough for a program to write clients from it, which compile and work. */
@Slow.Control
@ExtendWith(SharedDev.class)
class GeneratedClientsIT {

    private static final String COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy";
    private static final String VERSION = "7.17.0";

    private static final Path SOURCES =
            Path.of("src", "test", "resources", "generated").toAbsolutePath();

    /** What is fetched once. */
    private static final Path FETCHED =
            Path.of("target", "generated-clients", VERSION).toAbsolutePath();

    private static final String JDK =
            Path.of(System.getProperty("java.home"), "bin").toString();

    /** These JVMs live for seconds, too short for the optimising compiler to pay. */
    private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

    @TempDir
    private static Path directory;

    /** Both clients in one run of the generator: it starts slowly. */
    @BeforeAll
    static void generate(DevProcess dev) throws Exception {
        Path generator = FETCHED.resolve("openapi-generator-cli-" + VERSION + ".jar");
        assumeTrue(
                Files.exists(generator)
                        || run(
                                                "mvn",
                                                "-B",
                                                "-q",
                                                COPY,
                                                "-Dartifact=org.openapitools:openapi-generator-cli:" + VERSION,
                                                "-DoutputDirectory=" + FETCHED)
                                        .status()
                                == 0,
                "needs Maven, and the network or openapi-generator-cli in Maven's cache");
        String description = dev.get("api_url") + "/v2/openapi.json";
        Files.writeString(directory.resolve("java.json"), """
                {"generatorName": "java", "inputSpec": "%s", "outputDir": "java", "globalProperties":
                  {"apis": "", "models": "", "supportingFiles": "", "apiTests": "false", "modelTests": "false", "apiDocs": "false", "modelDocs": "false"}}
                """.formatted(description));
        Files.writeString(directory.resolve("typescript.json"), """
                {"generatorName": "typescript-fetch", "inputSpec": "%s", "outputDir": "client",
                  "additionalProperties": {"importFileExtension": ".js"}}
                """.formatted(description));
        succeed(
                JDK + "/java",
                QUICK_START,
                "-jar",
                generator.toString(),
                "batch",
                "--fail-fast",
                "java.json",
                "typescript.json");
    }

    private record Ended(int status, String output) {}

    private static Ended run(String... command) throws InterruptedException {
        try {
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .start();
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return new Ended(process.waitFor(), output);
        } catch (IOException e) {
            return new Ended(-1, e.toString());
        }
    }

    private static String succeed(String... command) throws InterruptedException {
        Ended ended = run(command);
        assertEquals(0, ended.status(), () -> String.join(" ", command) + "\n" + ended.output());
        return ended.output().strip();
    }

    @Test
    void aJavaClientCompilesAndWorks(DevProcess dev) throws Exception {
        Path libraries = FETCHED.resolve("java");
        if (!Files.exists(libraries)) {
            succeed(
                    "mvn",
                    "-B",
                    "-q",
                    "-f",
                    "java/pom.xml",
                    COPY + "-dependencies",
                    "-DincludeScope=compile",
                    "-DoutputDirectory=" + libraries);
        }
        List<String> compile = new ArrayList<>(List.of(
                JDK + "/javac", "-J" + QUICK_START, "-nowarn", "-proc:none", "-d", "classes", "-cp", libraries + "/*"));
        try (Stream<Path> files = Files.walk(directory.resolve("java").resolve("src"))) {
            files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(compile::add);
        }
        compile.add(SOURCES.resolve("Use.java").toString());
        succeed(compile.toArray(String[]::new));
        assertEquals(
                "done",
                succeed(
                        JDK + "/java",
                        QUICK_START,
                        "-cp",
                        "classes:" + libraries + "/*",
                        "Use",
                        dev.get("api_url"),
                        dev.get("api_key")));
    }

    @Test
    void aTypeScriptClientCompilesAndWorks(DevProcess dev) throws Exception {
        String[] compiler = {"npx", "--yes", "-p", "typescript@5.9.3", "tsc"};
        assumeTrue(
                Program.succeeds(Stream.concat(Stream.of(compiler), Stream.of("--version"))
                        .toArray(String[]::new)),
                "needs Node with npx, and the network or TypeScript in npm's cache");
        Files.copy(SOURCES.resolve("use.ts"), directory.resolve("use.ts"));
        Files.writeString(directory.resolve("package.json"), "{\"type\": \"module\"}");
        Files.writeString(directory.resolve("tsconfig.json"), """
                {"compilerOptions": {"strict": true, "skipLibCheck": true, "target": "es2022", "lib": ["es2022", "dom"], "types": [],
                  "module": "esnext", "moduleResolution": "bundler", "outDir": "out"}, "files": ["use.ts"]}
                """);
        succeed(Stream.concat(Stream.of(compiler), Stream.of("-p", ".")).toArray(String[]::new));
        assertEquals("done", succeed("node", "out/use.js", dev.get("api_url"), dev.get("api_key")));
    }
}
