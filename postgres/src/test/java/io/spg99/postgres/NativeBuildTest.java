package io.spg99.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SPG99 neither builds nor starts without its C libraries. */
class NativeBuildTest {

    @Test
    void givenNoCompiler_whenTheLibrariesAreBuilt_thenTheBuildFailsAndNamesIt(@TempDir Path directory)
            throws Exception {
        for (String program : List.of("dirname", "uname")) {
            Files.createSymbolicLink(
                    directory.resolve(program), Programs.find(program).orElseThrow());
        }
        Path output = directory.resolve("native");
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "src/main/c/build.sh", "src/main/c", output.toString())
                .redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().put("PATH", directory.toString());

        Process build = builder.start();
        String said = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertEquals(1, build.waitFor(), said);
        assertTrue(said.contains("needs a C compiler") && said.contains("apt-get install"), said);
        assertFalse(Files.exists(output));
    }

    @Test
    void givenALibraryThatWasNotBuilt_whenItIsInstalled_thenTheErrorNamesItAndTheCompiler(@TempDir Path directory) {
        String error = assertThrows(IOException.class, () -> NativeLibrary.install("spg99_absent", directory))
                .toString();

        assertTrue(error.contains("spg99_absent") && error.contains("C compiler"), error);
    }
}
