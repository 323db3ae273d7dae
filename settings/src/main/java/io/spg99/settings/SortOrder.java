package io.spg99.settings;

import java.util.Optional;

/** The locale that sorts a database's text. Its canonical text is {@link #CODE_POINTS} or an ICU language tag. */
public record SortOrder() implements ValueType {

    /** Sorts by Unicode code point, with PostgreSQL's built-in provider. */
    public static final String CODE_POINTS = "C.UTF-8";

    @Override
    public String placeholder() {
        return "LOCALE";
    }

    @Override
    public String rule() {
        return "C.UTF-8 or a locale such as en-US, de_DE.UTF-8 or und";
    }

    @Override
    public String rule(String text) {
        try {
            LocaleNames.canonical(text);
            return rule();
        } catch (IllegalArgumentException e) {
            return rule() + " (" + e.getMessage() + ")";
        }
    }

    @Override
    public Optional<String> parse(String text) {
        try {
            return Optional.of(LocaleNames.canonical(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
