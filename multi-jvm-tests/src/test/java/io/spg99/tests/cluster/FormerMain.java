package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.harness.MainClass;
import io.spg99.server.cli.ServerMain;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;

/** Lets today's launcher start a release whose main class has another name. */
final class FormerMain {

    private FormerMain() {}

    /** Returns the JVM's options, with a class in {@code directory} that forwards to that name if the build needs it. */
    static List<String> addTo(List<String> options, Path directory) throws IOException {
        int at = options.indexOf("-cp") + 1;
        String classPath = options.get(at);
        if (!MainClass.in(classPath).equals(MainClass.FORMER)) {
            return options;
        }
        String name = ServerMain.class.getSimpleName();
        Path source = Files.writeString(
                Files.createDirectories(directory).resolve(name + ".java"),
                "package %s; public class %s { public static void main(String[] words) throws Exception { %s.main(words); } }"
                        .formatted(ServerMain.class.getPackageName(), name, MainClass.FORMER));
        String[] javac = {"-proc:none", "-cp", classPath, "-d", directory.toString(), source.toString()};
        assertEquals(0, ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, javac));
        List<String> extended = new ArrayList<>(options);
        // It comes last, so the archive of loaded classes stays valid.
        extended.set(at, classPath + File.pathSeparator + directory);
        return extended;
    }
}
