package io.spg99.client.postgres;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Reads a file in the format of {@code ~/.pgpass}. */
final class PasswordFile {

    private PasswordFile() {}

    /** @param wanted the host, port, database and user */
    static Optional<String> find(Path file, List<String> wanted) {
        try {
            return Files.readAllLines(file).stream()
                    .filter(line -> !line.startsWith("#"))
                    .map(PasswordFile::fields)
                    .filter(fields -> fields.size() > wanted.size() && matches(fields, wanted))
                    .map(fields -> fields.get(wanted.size()))
                    .findFirst();
        } catch (IOException e) {
            // libpq also treats a file that it cannot read as empty.
            return Optional.empty();
        }
    }

    private static boolean matches(List<String> fields, List<String> wanted) {
        return IntStream.range(0, wanted.size())
                .allMatch(i -> fields.get(i).equals("*") || fields.get(i).equals(wanted.get(i)));
    }

    private static List<String> fields(String line) {
        List<String> fields = new ArrayList<>();
        StringBuilder field = new StringBuilder();
        boolean escaped = false;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            if (!escaped && c == ':') {
                fields.add(field.toString());
                field.setLength(0);
            } else if (escaped || c != '\\') {
                field.append(c);
            }
            escaped = !escaped && c == '\\';
        }
        fields.add(field.toString());
        return fields;
    }
}
