package io.spg99.postgres;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The directory that conda has written into PostgreSQL's programs.
 *
 * <p>Other builds look for their files around their programs. conda's builds are compiled for a placeholder of 255
 * bytes, which conda replaces with the environment's directory and pads with zero bytes. That defeats PostgreSQL's
 * search, so these programs only look in that directory. The platform's copies get the platform's directory in the same
 * way.
 *
 * @param prefix with one character for each byte
 */
public record CondaPrefix(String prefix) {

    private static final int PLACEHOLDER_BYTES = 255;

    /** The server has the options of {@code configure}, for the view {@code pg_config}. */
    private static final Pattern CONFIGURED = Pattern.compile("'--prefix=(/[^'\\x00]*)'");

    private static final List<String> DIRECTORIES = List.of("/bin", "/lib", "/share", "/share/zoneinfo");

    /**
     * Returns empty if the build is not conda's. The prefix differs from the root if the environment was moved or
     * copied.
     */
    static Optional<CondaPrefix> of(Installation installation) throws IOException {
        if (!Files.isDirectory(installation.root().resolve("conda-meta"))) {
            return Optional.empty();
        }
        Matcher configured = CONFIGURED.matcher(characters(installation.program("postgres")));
        return configured.find() ? Optional.of(new CondaPrefix(configured.group(1))) : Optional.empty();
    }

    /** Returns a program of the same size that looks for its files in {@code directory}. */
    public byte[] replace(byte[] program, Path directory) throws IOException {
        String target = characters(directory.toString().getBytes(StandardCharsets.UTF_8));
        if (target.length() > PLACEHOLDER_BYTES) {
            throw new IOException("conda's PostgreSQL cannot run in a directory whose path has more than "
                    + PLACEHOLDER_BYTES + " bytes, choose a shorter data directory: directory=" + directory);
        }
        String content = characters(program);
        for (String below : DIRECTORIES) {
            content = content.replace(padded(prefix, below), padded(target, below));
        }
        return content.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String padded(String prefix, String below) {
        return prefix + below + "\0".repeat(Math.max(0, PLACEHOLDER_BYTES - prefix.length()) + 1);
    }

    private static String characters(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
