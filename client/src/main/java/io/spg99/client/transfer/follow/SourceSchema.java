package io.spg99.client.transfer.follow;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.transfer.DefinitionHash;
import io.spg99.client.transfer.ImportOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A hash of the definition of each object at the source. Logical replication carries no change of a definition, and
 * reports only a few of them, so the import has to look for them itself.
 *
 * @param hashes by a description such as "table public.orders"
 */
record SourceSchema(Map<String, String> hashes) {

    /** pg_dump waits for a lock on each table, and a migration may hold one for long. */
    private static final String LOCK_LIMIT = "--lock-wait-timeout=30s";

    private static final Pattern HEADER = Pattern.compile("-- Name: (.*); Type: ([A-Z ]+); Schema: (.*); Owner: .*");

    /** Some builds keep a version of each column in this option. */
    private static final Pattern COLUMN_VERSION = Pattern.compile("pg_attver=\\d+");

    /** pg_dump writes these before the header of the object that they are for. */
    private static final Pattern FOR_THE_NEXT = Pattern.compile("SET default_(tablespace|table_access_method) = .*");

    SourceSchema {
        hashes = Map.copyOf(hashes);
    }

    /** Reads the source with {@code pg_dump --schema-only}. */
    static SourceSchema of(ClientPrograms programs, Endpoint source, ImportOptions options) {
        List<String> arguments = new ArrayList<>(
                List.of("--schema-only", "--no-publications", "--no-subscriptions", "--encoding=UTF8", LOCK_LIMIT));
        options.excludedSchemas().forEach(name -> arguments.add("--exclude-schema=" + Quoting.identifier(name)));
        return programs.read("pg_dump", Optional.of(source), arguments, SourceSchema::parse);
    }

    static SourceSchema parse(InputStream dump) throws IOException {
        Map<String, String> hashes = new HashMap<>();
        BufferedReader lines = new BufferedReader(new InputStreamReader(dump, StandardCharsets.UTF_8));
        String object = "";
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Matcher header = HEADER.matcher(line);
            if (header.matches()) {
                object = name(header.group(2), header.group(3), header.group(1));
            } else if (line.equals("-- PostgreSQL database dump complete")) {
                object = "";
            }
            if (!object.isEmpty()
                    && !line.isEmpty()
                    && !FOR_THE_NEXT.matcher(line).matches()) {
                hashes.put(
                        object,
                        DefinitionHash.of(hashes.getOrDefault(object, "")
                                + COLUMN_VERSION.matcher(line).replaceAll("")));
            }
        }
        return new SourceSchema(hashes);
    }

    private static String name(String type, String schema, String name) {
        String kind = type.toLowerCase(Locale.ROOT);
        if (kind.endsWith("acl") || kind.equals("comment")) {
            return kind.replace("acl", "privileges") + " of " + name + (schema.equals("-") ? "" : " in " + schema);
        }
        return kind + " " + (schema.equals("-") ? "" : schema + ".") + name;
    }

    /** Describes each object that differs in {@code now}. */
    List<String> changes(SourceSchema now) {
        List<String> changes = new ArrayList<>();
        hashes.forEach((object, hash) -> {
            if (!hash.equals(now.hashes.get(object))) {
                changes.add(object + (now.hashes.containsKey(object) ? " was altered" : " was dropped"));
            }
        });
        now.hashes.keySet().stream()
                .filter(object -> !hashes.containsKey(object))
                .forEach(object -> changes.add(object + " was created"));
        return changes.stream().sorted().toList();
    }
}
