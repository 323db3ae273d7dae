package io.spg99.client.transfer.dump;

import io.spg99.base.text.SavedText;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A script as UTF-8 with Unix line ends, however it was saved. The driver speaks only UTF-8, so the script is converted
 * here and its {@code SET client_encoding} is never sent.
 *
 * @param encoding the name in the script's {@code SET client_encoding}, or UTF8 if it has none
 * @param utf16 whether the file is in UTF-16, which is what Windows PowerShell makes of a program's output
 */
public record ScriptText(InputStream utf8, String encoding, boolean utf16) {

    static final String NOT_UTF8 = "the text is not valid UTF-8; if the file has another encoding, name it at the top,"
            + " as in SET client_encoding = 'LATIN1';";

    /** pg_dump names the encoding within the first kilobyte. */
    private static final int HEAD_BYTES = 1 << 14;

    private static final Pattern DECLARATION = Pattern.compile("(?im)^SET client_encoding *(?:=|TO) *'?([\\w-]+)'? *;");

    /**
     * PostgreSQL's names and Java's. SQL_ASCII says nothing about the bytes, so they must be UTF-8. Encodings
     * such as EUC_JP are missing because Java's tables differ from PostgreSQL's.
     */
    private static final Map<String, String> CHARSETS = Map.ofEntries(
            Map.entry("UTF8", "UTF-8"),
            Map.entry("UNICODE", "UTF-8"),
            Map.entry("SQLASCII", "UTF-8"),
            Map.entry("LATIN1", "ISO-8859-1"),
            Map.entry("LATIN2", "ISO-8859-2"),
            Map.entry("LATIN3", "ISO-8859-3"),
            Map.entry("LATIN4", "ISO-8859-4"),
            Map.entry("LATIN5", "ISO-8859-9"),
            Map.entry("LATIN7", "ISO-8859-13"),
            Map.entry("LATIN9", "ISO-8859-15"),
            Map.entry("LATIN10", "ISO-8859-16"),
            Map.entry("ISO88595", "ISO-8859-5"),
            Map.entry("ISO88596", "ISO-8859-6"),
            Map.entry("ISO88597", "ISO-8859-7"),
            Map.entry("ISO88598", "ISO-8859-8"),
            Map.entry("KOI8R", "KOI8-R"),
            Map.entry("KOI8U", "KOI8-U"),
            Map.entry("WIN866", "IBM866"),
            Map.entry("WIN874", "x-windows-874"),
            Map.entry("SJIS", "windows-31j"));

    /** Reads a script that will be run, so each character must be converted as PostgreSQL would do it. */
    public static ScriptText exact(InputStream file) throws IOException {
        return of(file, true);
    }

    /** Reads a script of which only the names matter. */
    public static ScriptText approximate(InputStream file) throws IOException {
        return of(file, false);
    }

    private static ScriptText of(InputStream file, boolean exact) throws IOException {
        SavedText saved = SavedText.open(file);
        Optional<Charset> marked = saved.marked();
        InputStream in = new BufferedInputStream(saved.bytes(), HEAD_BYTES);
        in.mark(HEAD_BYTES);
        String head = new String(in.readNBytes(HEAD_BYTES), marked.orElse(StandardCharsets.ISO_8859_1));
        in.reset();
        Matcher declaration = DECLARATION.matcher(head);
        String encoding = declaration.find() ? declaration.group(1) : "UTF8";
        // A byte order mark comes from an editor or a shell, which has converted the text but not its declaration.
        Charset charset = marked.isPresent() ? marked.get() : charset(encoding, exact);
        InputStream utf8 = charset.equals(StandardCharsets.UTF_8) ? in : new Transcoder(in, charset);
        // In a file with Unix line ends, a carriage return belongs to a string and must stay.
        boolean windows = head.startsWith("\r\n", head.indexOf('\n') - 1);
        return new ScriptText(
                windows ? new UnixLineEnds(utf8) : utf8,
                encoding,
                charset.name().startsWith("UTF-16"));
    }

    /** Whether a {@code SET client_encoding} to this name changes nothing. */
    boolean isIn(String other) {
        return simplified(other).equals(simplified(encoding));
    }

    private static String simplified(String encoding) {
        return encoding.toUpperCase(Locale.ROOT).replaceAll("[_-]", "");
    }

    private static Charset charset(String encoding, boolean exact) throws BadDump {
        String name = simplified(encoding);
        String java = name.matches("WIN125[0-8]") ? "windows-" + name.substring(3) : CHARSETS.get(name);
        if (java != null && Charset.isSupported(java)) {
            return Charset.forName(java);
        }
        if (exact) {
            throw new BadDump("import cannot read a plain dump in the encoding %s;".formatted(encoding)
                    + " make the dump with --encoding=UTF8 or with -Fc");
        }
        return Charset.forName(encoding.replace('_', '-'), StandardCharsets.ISO_8859_1);
    }
}
