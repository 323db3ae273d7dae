package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

class CsvEndMarkersTest {

    @Test
    void givenAFileInTwoPieces_whenItIsCutAnywhere_thenOnlyBackslashesThatBeginARecordAreQuoted() {
        ByteString file = ByteString.fromString("v\r\n\\.\r\n\"я\"\"\n\\.\n\"\na\\.\n\\.");
        for (int cut = 0; cut <= file.size(); cut++) {
            CsvEndMarkers markers = new CsvEndMarkers();
            ByteString sent = markers.quoted(file.take(cut)).concat(markers.quoted(file.drop(cut)));
            assertEquals("v\r\n\"\"\\.\r\n\"я\"\"\n\\.\n\"\na\\.\n\"\"\\.", sent.utf8String(), "cut=" + cut);
        }
    }
}
