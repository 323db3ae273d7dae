package io.spg99.storage.agent;

import java.util.Optional;

/**
 * The locale of a tenant's database. Messages between nodes have it as one text, which is empty for that of the base
 * image.
 *
 * @param icu the locale of the default collation; empty if the database sorts by code point
 * @param asciiLetters whether its {@code LC_CTYPE} is {@code C}
 */
public record ServerLocale(Optional<String> icu, boolean asciiLetters) {

    private static final String ASCII = "C/";

    public static ServerLocale parse(Optional<String> text) {
        boolean ascii = text.filter(all -> all.startsWith(ASCII)).isPresent();
        return new ServerLocale(
                text.map(all -> all.substring(ascii ? ASCII.length() : 0)).filter(tag -> !tag.isEmpty()), ascii);
    }

    public Optional<String> text() {
        return asciiLetters ? Optional.of(ASCII + icu.orElse("")) : icu;
    }

    /** Returns the column {@code datlocprovider}. Only the C library's locale C treats all other letters as signs. */
    public String provider() {
        return icu.isPresent() ? "i" : asciiLetters ? "c" : "b";
    }

    /** Returns the column {@code datlocale}. */
    public Optional<String> ofProvider() {
        return icu.or(() -> Optional.of("C.UTF-8").filter(builtIn -> !asciiLetters));
    }

    /** Returns the column {@code datctype}. */
    public String ctype() {
        return asciiLetters ? "C" : "C.UTF-8";
    }
}
