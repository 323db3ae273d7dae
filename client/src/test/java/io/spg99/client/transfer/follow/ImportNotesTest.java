package io.spg99.client.transfer.follow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.client.postgres.TransferFailure;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A later release must be able to finish an import that this one has begun. */
class ImportNotesTest {

    private static final String GOLDEN = """
            spg99 db import --follow, version 1
            exclude two%0Alines
            object table+public.%22%C3%A9%22 0123456789abcdef
            suspend turn+off turn+on""";

    @Test
    void givenNotes_thenTheirTextStaysTheSame() {
        ImportNotes notes = new ImportNotes(
                List.of("two\nlines"),
                new SourceSchema(Map.of("table public.\"é\"", "0123456789abcdef")),
                List.of(new ImportNotes.Suspension("turn off", "turn on")),
                SourceBaseline.UNKNOWN);
        assertEquals(GOLDEN, notes.text());
        assertEquals(notes, ImportNotes.parse(GOLDEN));
    }

    @Test
    void givenNotesWithABaseline_thenTheirTextStaysTheSame() {
        String golden = GOLDEN.replace("version 1", "version 2") + """

                pg_dump 17
                part role+a 0123456789abcdef
                part the+settings\s
                storage public.t 1.2.3""";
        ImportNotes notes = ImportNotes.parse(GOLDEN)
                .with(new SourceBaseline(
                        17, Map.of("role a", "0123456789abcdef", "the settings", ""), Map.of("public.t", "1.2.3")));

        assertEquals(golden, notes.text());
        assertEquals(notes, ImportNotes.parse(golden));
    }

    @Test
    void givenAnotherComment_thenItIsRefused() {
        assertThrows(TransferFailure.class, () -> ImportNotes.parse(""));
        assertThrows(TransferFailure.class, () -> ImportNotes.parse(GOLDEN + "\nunknown kind"));
    }

    @Test
    void givenTwoSchemas_thenEachDifferenceIsNamed() {
        SourceSchema before = new SourceSchema(Map.of("table a", "1", "table b", "1", "table c", "1"));
        SourceSchema after = new SourceSchema(Map.of("table a", "1", "table b", "2", "index d", "1"));
        assertEquals(
                List.of("index d was created", "table b was altered", "table c was dropped"), before.changes(after));
    }
}
