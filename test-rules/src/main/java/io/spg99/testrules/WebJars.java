package io.spg99.testrules;

import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/** Gives Node the libraries that the Console's modules use. A WebJar is a package of npm, below its name and version. */
public final class WebJars {

    private WebJars() {}

    /** @param directory gets a folder {@code node_modules} */
    public static void installForNode(Path directory) throws IOException {
        for (String library : List.of("lit-html", "papaparse")) {
            unpack(library, directory.resolve("node_modules").resolve(library));
        }
    }

    private static void unpack(String library, Path target) throws IOException {
        URL inside = WebJars.class.getResource("/META-INF/maven/org.webjars.npm/" + library + "/pom.properties");
        JarURLConnection connection =
                (JarURLConnection) Objects.requireNonNull(inside, library).openConnection();
        connection.setUseCaches(false);
        try (JarFile jar = connection.getJarFile()) {
            for (JarEntry entry : jar.stream().toList()) {
                String name = entry.getName().replaceFirst("^META-INF/resources/webjars/[^/]+/[^/]+/", "");
                if (name.equals("package.json") || (name.endsWith(".js") && !name.contains("development/"))) {
                    Files.createDirectories(target.resolve(name).resolveSibling("."));
                    try (InputStream in = jar.getInputStream(entry)) {
                        Files.copy(in, target.resolve(name));
                    }
                }
            }
        }
    }
}
