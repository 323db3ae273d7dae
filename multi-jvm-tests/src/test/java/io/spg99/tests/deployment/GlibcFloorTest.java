package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.process.Program;
import io.spg99.tests.support.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The C libraries and programs need no newer glibc than the packages declare. */
class GlibcFloorTest {

    @BeforeAll
    static void requireCompiler() {
        assumeTrue(Program.succeeds("cc", "--version"), "no C compiler");
    }

    private static Exit check(List<Path> files) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "../distribution/check-glibc.sh").redirectErrorStream(true);
        files.forEach(file -> builder.command().add(file.toString()));
        return Exit.of(builder.start());
    }

    @Test
    void everyFileOfThisBuildPassesTheCheck() throws Exception {
        List<Path> built = new ArrayList<>();
        for (Path module : FileTree.children(Path.of(".."))) {
            Path directory = module.resolve("target/classes/native");
            if (Files.isDirectory(directory)) {
                try (Stream<Path> files = Files.walk(directory)) {
                    files.filter(Files::isRegularFile).forEach(built::add);
                }
            }
        }

        assertFalse(built.isEmpty());
        assertEquals(new Exit(0, ""), check(built));
    }

    /** A library of the test has the version, so the machine's own glibc does not matter. */
    @ParameterizedTest
    @CsvSource({"GLIBC_2.3.4, 0", "GLIBC_2.25, 0", "GLIBC_2.26, 1", "GLIBC_2.100, 1", "GLIBC_ABI_DT_RELR, 1"})
    void theCheckRefusesOnlyANewerVersion_andNamesItsFunction(String version, int code, @TempDir Path directory)
            throws Exception {
        Files.writeString(directory.resolve("versions"), version + " { provided; };");
        Files.writeString(directory.resolve("provider.c"), "void provided(void) {}");
        Files.writeString(directory.resolve("user.c"), "void provided(void); void use(void) { provided(); }");
        ProcessBuilder compiler = new ProcessBuilder("sh", "-ec", """
                cc -shared -fPIC -nostdlib -Wl,--version-script=versions -o provider.so provider.c
                cc -shared -fPIC -nostdlib -o user.so user.c provider.so
                """);
        assertEquals(
                new Exit(0, ""),
                Exit.of(compiler.directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start()));

        Exit checked = check(List.of(directory.resolve("user.so")));

        assertEquals(code, checked.code(), checked.output());
        assertEquals(code != 0, checked.output().contains("provided@"), checked.output());
    }

    @Test
    void theManualNamesTheVersionThatTheDebianPackageDeclares() throws IOException {
        String declared = Files.readString(Path.of("../distribution/debian/control"))
                .replaceFirst("(?s).*libc6 \\(>= ([0-9.]+)\\).*", "$1");

        assertTrue(Files.readString(Path.of("../docs/operations/install.md")).contains("glibc " + declared + " or"));
    }
}
