package io.spg99.control.sibling;

import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.SortOrder;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Translates the locale options of {@code CREATE DATABASE} into the settings {@code locale} and {@code lc_ctype}.
 *
 * @param notice says which option has another effect than in PostgreSQL
 */
record LocaleOptions(Map<DatabaseSetting, String> settings, Optional<String> notice) {

    static final LocaleOptions NONE = new LocaleOptions(Map.of(), Optional.empty());

    private static final String INVALID_LOCALE = "42809";
    private static final String ASCII = "C";

    /** These languages have their own rules for upper case, which only their collation brings. */
    private static final Set<String> OWN_CASES = Set.of("az", "lt", "tr");

    /** @throws StatementRefusal if the options contradict each other, or if the platform cannot honour one */
    static LocaleOptions of(SiblingRequest request, Optional<String> named) {
        Optional<String> icu = request.option("icu_locale");
        Optional<String> builtin = request.option("builtin_locale");
        String provider = named.orElse(icu.isPresent() ? "icu" : builtin.isPresent() ? "builtin" : "libc");
        requireProvider(icu, "ICU", provider);
        requireProvider(builtin, "builtin", provider);
        // With a provider other than the C library, LC_COLLATE does not decide the order.
        Optional<String> order = icu.or(() -> builtin)
                .or(() -> request.option("lc_collate").filter(name -> provider.equals("libc")))
                .or(() -> request.option("locale"))
                .or(() -> request.option("lc_collate"));
        if (order.isEmpty() && provider.equals("icu")) {
            throw new StatementRefusal(
                    StatementRefusal.INVALID_VALUE, "ICU locale must be specified", "Add ICU_LOCALE 'en-US'.");
        }
        Map<DatabaseSetting, String> settings = new EnumMap<>(DatabaseSetting.class);
        order.ifPresent(name -> settings.put(DatabaseSetting.LOCALE, canonical(name)));
        Optional<String> ctype = request.option("lc_ctype").or(() -> request.option("locale"));
        ctype.ifPresent(name -> settings.put(DatabaseSetting.LC_CTYPE, letters(name, order)));
        if (!provider.equals("builtin") || order.isEmpty()) {
            return new LocaleOptions(settings, Optional.empty());
        }
        if (!canonical(order.get()).equals(SortOrder.CODE_POINTS)) {
            throw new StatementRefusal(
                    INVALID_LOCALE,
                    "invalid locale name \"" + order.get() + "\" for builtin provider",
                    "Use LOCALE_PROVIDER icu.");
        }
        // This provider decides what upper() does, which matters more than what text search treats as a letter.
        String letters = letters(order.get(), order);
        String asked = settings.put(DatabaseSetting.LC_CTYPE, letters);
        return new LocaleOptions(
                settings,
                Optional.of("LC_CTYPE is \"" + letters + "\", because it follows the builtin provider's locale here")
                        .filter(text -> asked != null && !asked.equals(letters)));
    }

    private static void requireProvider(Optional<String> locale, String name, String provider) {
        if (locale.isPresent() && !provider.equalsIgnoreCase(name)) {
            throw new StatementRefusal(
                    "42P17", name + " locale cannot be specified unless locale provider is " + name, "");
        }
    }

    /** Every other locale of the C library classifies letters as Unicode does. */
    private static String letters(String ctype, Optional<String> order) {
        String language = language(ctype);
        if (OWN_CASES.contains(language) && !order.map(LocaleOptions::language).equals(Optional.of(language))) {
            throw new StatementRefusal(
                    StatementRefusal.NOT_SUPPORTED,
                    "LC_CTYPE \"" + ctype + "\" needs a collation of the same language",
                    "Use LOCALE for both.");
        }
        return ctype.strip().matches("(?i)C|POSIX") ? ASCII : SortOrder.CODE_POINTS;
    }

    private static String language(String name) {
        return canonical(name).replaceFirst("-.*", "");
    }

    private static String canonical(String name) {
        return DatabaseSetting.LOCALE
                .type()
                .parse(name.strip())
                .orElseThrow(() -> new StatementRefusal(
                        INVALID_LOCALE,
                        "invalid locale name: \"" + name + "\"",
                        "A locale must be " + DatabaseSetting.LOCALE.type().rule(name.strip()) + "."));
    }
}
