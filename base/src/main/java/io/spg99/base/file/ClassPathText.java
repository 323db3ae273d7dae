package io.spg99.base.file;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Reads text files that are packaged with the program, such as SQL scripts. */
public final class ClassPathText {

    private ClassPathText() {}

    /**
     * Returns the UTF-8 resource {@code name}, relative to the package of {@code anchor}. A failure is unchecked,
     * because it means that the program's jars are damaged.
     */
    public static String read(Class<?> anchor, String name) {
        try (InputStream in = anchor.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException("not on the class path: resource=" + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
