package io.spg99.base.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SavedTextTest {

    private static final List<String> TEXTS = List.of("", "a", "Zo\u00EB\r\n\uD83D\uDE00");

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void aMarkNamesTheEncodingAndIsNoPartOfTheText(String encoding) throws IOException {
        for (String text : TEXTS) {
            assertEquals(text, SavedText.decode(("\uFEFF" + text).getBytes(Charset.forName(encoding))));
        }
    }

    @Test
    void textWithoutAMarkIsInUtf8() throws IOException {
        for (String text : TEXTS) {
            assertEquals(text, SavedText.decode(text.getBytes(StandardCharsets.UTF_8)));
        }
    }

    @Test
    void anotherEncodingIsNeverGuessed() throws IOException {
        byte[] latin = "# Zo\u00EB\na".getBytes(StandardCharsets.ISO_8859_1);

        assertThrows(IOException.class, () -> SavedText.decode(latin));
        assertEquals("# Zo\uFFFD\na", SavedText.decodeLeniently(latin));
    }
}
