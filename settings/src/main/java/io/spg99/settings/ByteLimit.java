package io.spg99.settings;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A limit in bytes or in bytes per second, or no limit. A GB has 1000 MB, and a GiB has 1024 MiB. */
public record ByteLimit(String placeholder, long least, String suffix, String rule) implements ValueType {

    public static final ByteLimit SIZE =
            new ByteLimit("SIZE", 1_000_000, "", "a size such as 10GB or 512MiB, from 1MB to 1000TB, or none");
    public static final ByteLimit RATE =
            new ByteLimit("RATE", 10_000, "/s", "a rate such as 20MB/s, from 10kB/s to 1000TB/s, or none");

    public static final String NONE = "none";

    private static final long MOST = 1_000_000_000_000_000L;
    private static final String PREFIXES = "kMGT";
    private static final Pattern FORM = Pattern.compile("(\\d{1,18}(?:\\.\\d{1,9})?) *(?:([kmgt])(i?))?b?");

    @Override
    public Optional<String> parse(String text) {
        return text.isEmpty() || text.equalsIgnoreCase(NONE) || text.equalsIgnoreCase("unlimited")
                ? Optional.of(NONE)
                : json(text).filter(bytes -> bytes >= least && bytes <= MOST).map(this::format);
    }

    @Override
    public Optional<Long> json(String value) {
        String word = value.toLowerCase(Locale.ROOT);
        Matcher size = FORM.matcher(suffix.isEmpty() ? word : word.replaceFirst(" ?/ ?s(ec)?$", ""));
        if (!size.matches()) {
            return Optional.empty();
        }
        int power = size.group(2) == null ? 0 : "kmgt".indexOf(size.group(2)) + 1;
        BigDecimal unit = BigDecimal.valueOf("i".equals(size.group(3)) ? 1024 : 1000);
        BigDecimal bytes = new BigDecimal(size.group(1)).multiply(unit.pow(power));
        return Optional.of(bytes.min(BigDecimal.valueOf(MOST + 1)).longValue());
    }

    @Override
    public Optional<String> nullValue() {
        return Optional.of(NONE);
    }

    @Override
    public boolean isLower(String value, String other) {
        return json(value).orElse(Long.MAX_VALUE) < json(other).orElse(Long.MAX_VALUE);
    }

    /** Returns the limit exactly, in the unit that makes it shortest. */
    public String format(long bytes) {
        String decimal = size(bytes, 1000, "B");
        String binary = size(bytes, 1024, "iB");
        return (binary.length() < decimal.length() ? binary.replace('k', 'K') : decimal) + suffix;
    }

    private static String size(long bytes, int base, String unit) {
        long number = bytes;
        int power = 0;
        while (number % base == 0 && power < PREFIXES.length()) {
            number /= base;
            power++;
        }
        return power == 0 ? number + "B" : number + PREFIXES.substring(power - 1, power) + unit;
    }
}
