package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class HangDetectorTest {

    /** Maven does not run nested classes. The test below runs this one in another JVM. */
    static class Hanging {
        public static void main(String[] arguments) {
            LauncherFactory.create()
                    .execute(LauncherDiscoveryRequestBuilder.request()
                            .selectors(selectClass(Hanging.class))
                            .build());
        }

        @Test
        void readsFromASilentChild() throws IOException {
            assertEquals(
                    -1,
                    new ProcessBuilder("sleep", "600").start().getInputStream().read());
        }
    }

    @Test
    void givenATestThatHangsInARead_whenTheLimitPasses_thenItIsNamedWithItsStackAndItsChildIsKilled() throws Exception {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Dspg99.hang.seconds=4",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Hanging.class.getName())
                .redirectErrorStream(true)
                .start();
        String output = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertEquals(1, jvm.waitFor(), output);
        assertTrue(output.contains("Hanging#readsFromASilentChild has made no progress for 4 s."), output);
        assertTrue(output.contains("Hanging.readsFromASilentChild(HangDetectorTest.java"), output);
        Matcher child = Pattern.compile("Process (\\d+): .*/sleep").matcher(output);
        assertTrue(child.find(), output);
        Awaitility.await("the end of the child")
                .until(() -> ProcessHandle.of(Long.parseLong(child.group(1)))
                        .flatMap(process -> process.info().command())
                        .isEmpty());
    }
}
