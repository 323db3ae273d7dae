package io.spg99.control.console;

import io.spg99.base.text.Digests;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.apache.pekko.util.ByteString;

/**
 * Reads the Console's files from its module, and those of its libraries from their WebJars. If the system property
 * {@code spg99.console} names a directory, the Console's own files are read from there at each request.
 */
public final class ConsoleFiles {

    private static final String OWN = "/io/spg99/console/";

    /** The keys are the names in the path. */
    private static final Map<String, String> LIBRARIES =
            Map.of("lit-html", "lit-html", "uplot", "uplot", "codemirror", "codemirror", "papaparse", "papaparse");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=UTF-8",
            "js", "text/javascript; charset=UTF-8",
            "css", "text/css; charset=UTF-8",
            "svg", "image/svg+xml");

    /**
     * No part begins with a dot, so a path cannot leave the directory. A file has an extension, so a path cannot name a
     * folder.
     */
    private static final Pattern FILE = Pattern.compile("(?:[a-z0-9][a-z0-9-]*/){0,2}[a-z0-9][A-Za-z0-9_.-]*\\.[a-z]+");

    private static final Pattern IMPORT_MAP =
            Pattern.compile("<script type=\"importmap\">(.*?)</script>", Pattern.DOTALL);

    /**
     * @param tag changes with the content
     * @param policy the Content Security Policy of a page; empty for other files
     */
    public record Content(String type, ByteString bytes, ByteString gzipped, String tag, Optional<String> policy) {}

    private final Optional<Path> directory;

    /** Only files that exist are added, so the map is bounded. */
    private final Map<String, Content> known = new ConcurrentHashMap<>();

    public ConsoleFiles() {
        this(Optional.ofNullable(System.getProperty("spg99.console")).map(Path::of));
    }

    /** @param directory has the Console's own files in place of its module */
    ConsoleFiles(Optional<Path> directory) {
        this.directory = directory;
    }

    /** @param file a path within the Console, such as {@code ui/style.css} */
    public Optional<Content> own(String file) {
        if (!FILE.matcher(file).matches()) {
            return Optional.empty();
        }
        return directory.isPresent()
                ? edited(directory.get().resolve(file)).map(bytes -> content(file, bytes))
                : resource(OWN + file);
    }

    private static Optional<byte[]> edited(Path file) {
        try {
            return Files.isRegularFile(file) ? Optional.of(Files.readAllBytes(file)) : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** @param file path within the library */
    Optional<Content> library(String library, String file) {
        String name = LIBRARIES.get(library);
        if (name == null || !FILE.matcher(file).matches()) {
            return Optional.empty();
        }
        return resource("/META-INF/resources/webjars/" + name + "/" + version(name) + "/" + file);
    }

    private static String version(String library) {
        Properties properties = new Properties();
        try (InputStream in = ConsoleFiles.class.getResourceAsStream(
                "/META-INF/maven/org.webjars.npm/" + library + "/pom.properties")) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties.getProperty("version", "missing");
    }

    private Optional<Content> resource(String path) {
        Content before = known.get(path);
        if (before != null) {
            return Optional.of(before);
        }
        try (InputStream in = ConsoleFiles.class.getResourceAsStream(path)) {
            if (in == null) {
                return Optional.empty();
            }
            Content content = content(path, in.readAllBytes());
            known.put(path, content);
            return Optional.of(content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Content content(String path, byte[] bytes) {
        String type = TYPES.getOrDefault(path.substring(path.lastIndexOf('.') + 1), "application/octet-stream");
        return new Content(
                type,
                ByteString.fromArray(bytes),
                ByteString.fromArray(gzip(bytes)),
                "\"" + hash(bytes) + "\"",
                type.startsWith("text/html")
                        ? Optional.of(policy(new String(bytes, StandardCharsets.UTF_8)))
                        : Optional.empty());
    }

    /** The policy allows no other origin, and no inline script except the import map. */
    private static String policy(String page) {
        Matcher map = IMPORT_MAP.matcher(page);
        String hash = map.find() ? " 'sha256-" + hash(map.group(1).getBytes(StandardCharsets.UTF_8)) + "'" : "";
        return "default-src 'none'; script-src 'self'" + hash + "; style-src 'self'; img-src 'self' data:;"
                + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    }

    private static String hash(byte[] bytes) {
        return Base64.getEncoder().encodeToString(Digests.sha256().digest(bytes));
    }

    private static byte[] gzip(byte[] bytes) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
            gzip.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toByteArray();
    }
}
