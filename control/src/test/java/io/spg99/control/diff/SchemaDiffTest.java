package io.spg99.control.diff;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.control.job.JobFailure;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SchemaDiffTest {

    private static String entry(String type, String name, String sql) {
        return "--\n-- Name: %s; Type: %s; Schema: public; Owner: tnt\n--\n\n%s\n\n\n".formatted(name, type, sql);
    }

    private static SchemaDump dump(long noise, List<String> entries) {
        return SchemaDump.parse(
                "\\restrict %d\n\n-- Dumped by pg_dump version 17.%d\n\n%s--\n-- PostgreSQL database dump complete\n--\n\n\\unrestrict %d\n"
                        .formatted(noise, noise, String.join("", entries), noise),
                "tnt");
    }

    @Test
    void givenAnyBodiesInAnyOrder_whenOneChanges_thenExactlyThatOneDiffers() {
        Random random = Seed.random();
        List<String> pieces = List.of(
                "\n",
                "\r",
                "--",
                "-- Name: x",
                "@@",
                "\\restrict a",
                "я",
                " ",
                "SET a = 1;",
                "\n--\n-- PostgreSQL database dump complete",
                "\nALTER x OWNER TO tnt;");
        for (int round = 0; round < 300; round++) {
            List<String> bodies = Stream.generate(() -> random.ints(12, 0, pieces.size())
                            .mapToObj(pieces::get)
                            .collect(Collectors.joining("", "AS $$", "$$;")))
                    .limit(5)
                    .toList();
            List<String> entries = new ArrayList<>();
            bodies.forEach(body -> entries.add(entry("FUNCTION", "f" + entries.size(), body)));
            SchemaDump before = dump(1, entries);
            assertEquals(bodies, List.copyOf(before.objects().values()));

            entries.set(2, entries.get(2).replace("$$;", pieces.get(random.nextInt(pieces.size())) + "$$;"));
            Collections.shuffle(entries, random);
            SchemaDiff diff = SchemaDiff.between(before, dump(2, entries));

            assertEquals(List.of(new SchemaDiff.Change("changed", "FUNCTION", "public.f2")), diff.changes());
            assertTrue(diff.text().startsWith("@@ FUNCTION public.f2 @@\n"), diff::text);
        }
    }

    @Test
    void givenAHugeChange_whenCompared_thenTheTextIsCutAndSaysSo() {
        SchemaDiff diff = SchemaDiff.between(
                dump(1, List.of(entry("FUNCTION", "f", "old\n".repeat(300_000)))),
                dump(1, List.of(entry("FUNCTION", "f", "new\n".repeat(300_000)))));

        assertTrue(diff.truncated());
        assertEquals(1, diff.changes().size());
        assertTrue(diff.text().length() <= SchemaDiff.MAX_CHARACTERS);
    }

    @Test
    void givenNamesOfNotNull_thenTheyDifferOnlyIfBothVersionsHaveThem() {
        String plain = "a text DEFAULT 'CONSTRAINT x NOT NULL' NOT NULL";
        String named = plain.replace("' NOT", "' CONSTRAINT \"it's\" NOT");

        assertEquals("", SchemaDiff.between(table(17, plain), table(18, named)).text());
        assertEquals("", SchemaDiff.between(table(18, named), table(17, plain)).text());
        assertEquals(
                1,
                SchemaDiff.between(table(18, plain), table(18, named)).changes().size());
    }

    private static SchemaDump table(int major, String sql) {
        return dump(0, List.of("-- Dumped from database version " + major + ".1\n\n", entry("TABLE", "t", sql)));
    }

    @Test
    void givenOnlyAnOldPgDump_whenOneIsNeeded_thenTheMessageNamesTheCommand(@TempDir Path directory)
            throws IOException {
        Path old = Files.writeString(directory.resolve("pg_dump"), "#!/bin/sh\necho 'pg_dump (PostgreSQL) 15.4'\n");
        assertTrue(old.toFile().setExecutable(true));

        JobFailure missing = assertThrows(JobFailure.class, () -> PgDump.firstIn(List.of(directory)));

        assertTrue(String.valueOf(missing.getMessage()).contains("'spg99 postgres add'"));
    }
}
