package io.spg99.server.settings;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Reads the version of this program, which {@code distribution/version.sh} has written. */
public final class BuildVersion {

    private BuildVersion() {}

    /**
     * Returns the release with the commit's time and hash, such as {@code 0.2.0-20261229044644-1861017e}. A class path
     * that Maven has made for a test has only the release, or no version at all.
     */
    public static Optional<String> read() {
        try (InputStream in = BuildVersion.class.getResourceAsStream("/spg99-version.txt")) {
            return in == null
                    ? Optional.ofNullable(BuildVersion.class.getPackage().getImplementationVersion())
                    : Optional.of(new String(in.readAllBytes(), StandardCharsets.UTF_8).strip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
