package io.spg99.base.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Text as editors and shells save it: in UTF-8 with or without a byte order mark, or in UTF-16 with one.
 *
 * @param bytes what follows the mark
 * @param marked the encoding that the mark names
 */
public record SavedText(InputStream bytes, Optional<Charset> marked) {

    public static SavedText open(InputStream file) throws IOException {
        BOMInputStream in = BOMInputStream.builder()
                .setInputStream(file)
                .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                .get();
        return new SavedText(in, Optional.ofNullable(in.getBOMCharsetName()).map(Charset::forName));
    }

    /** @throws java.nio.charset.CharacterCodingException if a byte is not valid in the encoding */
    public static String decode(byte[] file) throws IOException {
        return decode(file, CodingErrorAction.REPORT);
    }

    /** Bytes that are not valid become U+FFFD. This is for files with comments, whose reader checks each value. */
    public static String decodeLeniently(byte[] file) throws IOException {
        return decode(file, CodingErrorAction.REPLACE);
    }

    private static String decode(byte[] file, CodingErrorAction invalid) throws IOException {
        SavedText text = open(new ByteArrayInputStream(file));
        return text.marked
                .orElse(StandardCharsets.UTF_8)
                .newDecoder()
                .onMalformedInput(invalid)
                .decode(ByteBuffer.wrap(text.bytes.readAllBytes()))
                .toString();
    }
}
