package io.spg99.client.transfer.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportOptions;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What later commands must know of an import. It is stored as the subscription's comment, so that they can run on any
 * machine. After the header, each line has a kind and its URL-encoded values.
 */
record ImportNotes(
        List<String> excludedSchemas, SourceSchema schema, List<Suspension> suspensions, SourceBaseline baseline) {

    private static final String HEADER = "spg99 db import --follow, version ";

    /** The two statements that turn something off while the database follows, and on again at the cutover. */
    record Suspension(String off, String on) {}

    ImportNotes {
        excludedSchemas = List.copyOf(excludedSchemas);
        suspensions = List.copyOf(suspensions);
    }

    ImportNotes with(SourceBaseline other) {
        return new ImportNotes(excludedSchemas, schema, suspensions, other);
    }

    ImportOptions options() {
        return new ImportOptions(1, excludedSchemas, List.of(), true, Set.of());
    }

    String text() {
        List<String> lines = new ArrayList<>(List.of(HEADER + (baseline.equals(SourceBaseline.UNKNOWN) ? 1 : 2)));
        excludedSchemas.forEach(name -> lines.add(line("exclude", name)));
        new TreeMap<>(schema.hashes()).forEach((object, hash) -> lines.add(line("object", object, hash)));
        suspensions.forEach(suspension -> lines.add(line("suspend", suspension.off(), suspension.on())));
        if (baseline.dumpMajor() > 0) {
            lines.add(line("pg_dump", String.valueOf(baseline.dumpMajor())));
        }
        new TreeMap<>(baseline.rolesAndSettings()).forEach((part, hash) -> lines.add(line("part", part, hash)));
        new TreeMap<>(baseline.storage()).forEach((table, text) -> lines.add(line("storage", table, text)));
        return String.join("\n", lines);
    }

    private static String line(String... words) {
        return Arrays.stream(words).map(word -> URLEncoder.encode(word, UTF_8)).collect(Collectors.joining(" "));
    }

    static ImportNotes parse(String text) {
        if (!List.of(HEADER + 1, HEADER + 2).contains(text.lines().findFirst().orElse(""))) {
            throw unreadable();
        }
        List<String> excluded = new ArrayList<>();
        Map<String, String> hashes = new HashMap<>();
        List<Suspension> suspensions = new ArrayList<>();
        int dumpMajor = 0;
        Map<String, String> parts = new HashMap<>();
        Map<String, String> storage = new HashMap<>();
        for (String line : text.lines().skip(1).toList()) {
            List<String> words = Arrays.stream(line.split(" ", -1))
                    .map(word -> URLDecoder.decode(word, UTF_8))
                    .toList();
            switch (words.getFirst() + "/" + words.size()) {
                case "exclude/2" -> excluded.add(words.get(1));
                case "object/3" -> hashes.put(words.get(1), words.get(2));
                case "suspend/3" -> suspensions.add(new Suspension(words.get(1), words.get(2)));
                case "pg_dump/2" -> dumpMajor = Integer.parseInt(words.get(1));
                case "part/3" -> parts.put(words.get(1), words.get(2));
                case "storage/3" -> storage.put(words.get(1), words.get(2));
                default -> throw unreadable();
            }
        }
        return new ImportNotes(
                excluded, new SourceSchema(hashes), suspensions, new SourceBaseline(dumpMajor, parts, storage));
    }

    private static TransferFailure unreadable() {
        return new TransferFailure("the subscription's comment was changed, or written by a newer spg99");
    }
}
