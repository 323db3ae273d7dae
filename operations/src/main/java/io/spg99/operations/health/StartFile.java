package io.spg99.operations.health;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

/**
 * A small file that a node's next start reads.
 *
 * @param name for health, which anybody can read
 * @param fix what to do if the check fails
 */
public record StartFile(Path path, String name, Check check, String fix) {

    /** A larger file is damaged, and is not read. */
    static final int MOST_BYTES = 8 << 20;

    /** Fails with any exception if the file cannot be used. */
    @FunctionalInterface
    public interface Check {
        void run(Path file) throws IOException, GeneralSecurityException;

        /** Wraps the check of an optional file. */
        static Check ifPresent(Check check) {
            return file -> {
                if (Files.exists(file)) {
                    check.run(file);
                }
            };
        }
    }

    /** Says that a file is readable, but does not match another file. Either of them may be the wrong one. */
    public static final class Misfit extends IOException {
        private static final long serialVersionUID = 1L;

        /** @param other the name of that file */
        public Misfit(String other) {
            super("does not fit " + other);
        }
    }

    /** Returns what is wrong, without the cause's own words, which could quote a key. Blocks. */
    public Optional<String> defect() {
        try {
            if (Files.exists(path) && (!Files.isRegularFile(path) || Files.size(path) > MOST_BYTES)) {
                return Optional.of("is damaged");
            }
            check.run(path);
            return Optional.empty();
        } catch (NoSuchFileException e) {
            return Optional.of("is missing");
        } catch (AccessDeniedException e) {
            return Optional.of("its user may not read");
        } catch (Misfit e) {
            return Optional.ofNullable(e.getMessage());
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            return Optional.of("is damaged");
        }
    }
}
