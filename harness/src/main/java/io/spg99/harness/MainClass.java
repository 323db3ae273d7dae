package io.spg99.harness;

import io.spg99.server.cli.ServerMain;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Names the main class of the server program in any build that tests and benchmarks start. */
public final class MainClass {

    /** Releases up to 0.6.0 have this main class. */
    public static final String FORMER = "io.spg99.cluster.cli.Main";

    private MainClass() {}

    public static String in(String classPath) throws IOException {
        List<URL> entries = new ArrayList<>();
        for (String entry : ClassArchive.entries(classPath).toList()) {
            entries.add(Path.of(entry).toUri().toURL());
        }
        String current = ServerMain.class.getName();
        try (URLClassLoader build = new URLClassLoader(entries.toArray(URL[]::new), null)) {
            return build.findResource(current.replace('.', '/') + ".class") == null ? FORMER : current;
        }
    }
}
