package io.spg99.settings;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts the names that ICU, the C library, Windows and PostgreSQL give to a locale into one ICU language tag. The
 * client and the control nodes have no ICU to ask, so this class accepts only what every supported version can open.
 */
final class LocaleNames {

    private static final int MAX_LENGTH = 100;

    /** A name, an encoding and a modifier. The encoding does not affect the order, and a database is always UTF-8. */
    private static final Pattern PARTS = Pattern.compile("([a-z0-9_ -]+)(?:\\.([a-z0-9_-]+))?(?:@([a-z0-9=;_-]+))?");

    private static final Set<String> CODE_POINT_NAMES = Set.of("c", "posix", "ucs_basic", "pg_c_utf8");
    private static final Set<String> ROOT_NAMES = Set.of("und", "root", "unicode");
    private static final Set<String> TWO_LETTER_LANGUAGES = Set.of(Locale.getISOLanguages());

    /** The other languages of ICU 78. An older version sorts those that it lacks like {@code und}. */
    private static final List<String> THREE_LETTER_LANGUAGES = words("""
            agq asa ast bas bem bez bgc bho blo brx bua ccp ceb cgg chr ckb csw dav dje doi dsb dua dyo ebu ewo fil
            fur gaa gsw guz haw hsb jgo jmc kab kam kde kea kgp khq kkj kln kok ksb ksf ksh kxv lag lij lkt lmo lrc
            luo luy mai mas mer mfe mgh mgo mni mua mzn naq nds nmg nnh nqo nso nus nyn pcm pms prg raj rof rwk sah
            saq sat sbp scn seh ses shi shn smn syr szl teo tok twq tyv tzm vai vec vmw vun wae xnr xog yav yrl yue
            zgh""");

    /** Regions that ICU or the C library has beside the countries of ISO 3166. */
    private static final List<String> OTHER_REGIONS = words("AN CS DG EA EU IC XK YU");

    /** The modifiers that have an equivalent in a tag, or that do not affect the order. */
    private static final Map<String, String> MODIFIERS = Map.of(
            "euro", "",
            "valencia", "",
            "latin", "-latn",
            "cyrillic", "-cyrl",
            "devanagari", "-deva");

    /** The long names in {@code @collation=}, with their short forms. */
    private static final Map<String, String> COLLATION_NAMES =
            Map.of("phonebook", "phonebk", "traditional", "trad", "dictionary", "dict");

    private static final String REORDER = "kr";
    private static final List<String> BOOLEAN = words("true false");

    /** The options after {@code -u-} that affect the order, with their values. */
    private static final Map<String, List<String>> OPTIONS = new TreeMap<>(Map.ofEntries(
            Map.entry("co", words("compat dict emoji eor phonebk phonetic pinyin standard stroke trad unihan zhuyin")),
            Map.entry("ka", words("noignore shifted")),
            Map.entry("kb", BOOLEAN),
            Map.entry("kc", BOOLEAN),
            Map.entry("kf", words("upper lower false")),
            Map.entry("kk", BOOLEAN),
            Map.entry("kn", BOOLEAN),
            Map.entry(REORDER, words("space punct symbol currency digit latn grek cyrl arab hebr deva thai hang hani")),
            Map.entry("ks", words("level1 level2 level3 level4 identic")),
            Map.entry("kv", words("space punct symbol currency")),
            Map.entry("va", words("posix"))));

    private LocaleNames() {}

    /** @throws IllegalArgumentException whose message names the cause */
    static String canonical(String text) {
        if (text.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("it is longer than " + MAX_LENGTH + " characters");
        }
        Matcher parts = PARTS.matcher(text.toLowerCase(Locale.ROOT));
        if (!parts.matches()) {
            throw new IllegalArgumentException("it does not have the form language-REGION");
        }
        String name = parts.group(1);
        Optional<String> modifier = Optional.ofNullable(parts.group(3));
        if (CODE_POINT_NAMES.contains(name) && modifier.isEmpty()) {
            return SortOrder.CODE_POINTS;
        }
        String subtags = name.replace('_', '-').replaceFirst("-x-icu$", "");
        String tag = tag(modifier.map(word -> withModifier(subtags, word)).orElse(subtags));
        if (tag.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("it has too many options");
        }
        return tag;
    }

    private static String withModifier(String subtags, String modifier) {
        if (modifier.matches("collation=[a-z]+")) {
            String collation = modifier.substring(modifier.indexOf('=') + 1);
            return subtags + "-u-co-" + COLLATION_NAMES.getOrDefault(collation, collation);
        }
        String script = MODIFIERS.get(modifier);
        if (script == null) {
            throw new IllegalArgumentException(
                    "the modifier \"@" + modifier + "\" is unknown; write options as in de-u-co-phonebk");
        }
        return subtags.replaceFirst("^[^-]*", "$0" + script);
    }

    private static String tag(String subtags) {
        Deque<String> rest = new ArrayDeque<>(List.of(subtags.split("-", -1)));
        StringBuilder tag = new StringBuilder(language(rest.remove()));
        Optional<String> country = Optional.ofNullable(rest.peek()).flatMap(LocaleNames::countryNamed);
        if (country.isPresent()) {
            rest.remove();
            rest.push(country.get());
        }
        take(rest, "[a-z]{4}")
                .ifPresent(script -> tag.append('-')
                        .append(Character.toUpperCase(script.charAt(0)))
                        .append(script.substring(1)));
        take(rest, "[a-z]{2}|[0-9]{3}").ifPresent(region -> tag.append('-').append(region(region)));
        Map<String, String> options = new TreeMap<>();
        take(rest, "posix").ifPresent(variant -> options.put("va", variant));
        if (take(rest, "u").isPresent()) {
            do {
                readOption(rest, options);
            } while (!rest.isEmpty());
        }
        if (!rest.isEmpty()) {
            throw new IllegalArgumentException("\"" + rest.peek() + "\" is not a script or a region in its place");
        }
        if (!options.isEmpty()) {
            tag.append("-u");
            options.forEach(
                    (key, value) -> tag.append('-').append(key).append('-').append(value));
        }
        return tag.toString();
    }

    /** Takes a code, or an English name as Windows writes it. */
    private static String language(String word) {
        if (ROOT_NAMES.contains(word)) {
            return "und";
        }
        if (THREE_LETTER_LANGUAGES.contains(word)) {
            return word;
        }
        if (TWO_LETTER_LANGUAGES.contains(word)) {
            // Locale replaces the withdrawn codes, such as iw by he.
            return Locale.of(word).getLanguage();
        }
        return TWO_LETTER_LANGUAGES.stream()
                .sorted()
                .map(Locale::of)
                .filter(locale -> locale.getDisplayLanguage(Locale.ENGLISH).equalsIgnoreCase(word))
                .map(Locale::getLanguage)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the language \"" + word + "\" is unknown"));
    }

    /** ICU would ignore an unknown region, and with it the user's mistake. */
    private static String region(String word) {
        String code = word.toUpperCase(Locale.ROOT);
        if (code.length() == 2
                && !OTHER_REGIONS.contains(code)
                && !List.of(Locale.getISOCountries()).contains(code)) {
            throw new IllegalArgumentException("the region \"" + code + "\" is unknown"
                    + (code.equals("UK") ? "; the United Kingdom has GB" : ""));
        }
        return code;
    }

    private static Optional<String> countryNamed(String name) {
        return Arrays.stream(Locale.getISOCountries())
                .filter(code -> name.length() > 3
                        && Locale.of("", code).getDisplayCountry(Locale.ENGLISH).equalsIgnoreCase(name))
                .map(code -> code.toLowerCase(Locale.ROOT))
                .findFirst();
    }

    private static void readOption(Deque<String> rest, Map<String, String> options) {
        String key = Optional.ofNullable(rest.poll()).orElse("");
        List<String> allowed = OPTIONS.get(key);
        if (allowed == null) {
            throw new IllegalArgumentException(
                    "the option \"" + key + "\" is not one of " + String.join(", ", OPTIONS.keySet()));
        }
        List<String> values = new ArrayList<>();
        while (!rest.isEmpty() && rest.element().length() != 2) {
            values.add(rest.remove());
        }
        if (values.isEmpty()) {
            values.add("true");
        }
        boolean fits = key.equals(REORDER) ? new HashSet<>(values).size() == values.size() : values.size() == 1;
        if (!fits || !allowed.containsAll(values)) {
            throw new IllegalArgumentException("the option %s takes %s %s"
                    .formatted(
                            key,
                            key.equals(REORDER) ? "a list, without repeats, of" : "one of",
                            String.join(", ", allowed)));
        }
        if (options.put(key, String.join("-", values)) != null) {
            throw new IllegalArgumentException("the option " + key + " is given twice");
        }
    }

    private static Optional<String> take(Deque<String> rest, String pattern) {
        return !rest.isEmpty() && rest.element().matches(pattern) ? Optional.of(rest.remove()) : Optional.empty();
    }

    private static List<String> words(String text) {
        return List.of(text.split("\\s+"));
    }
}
