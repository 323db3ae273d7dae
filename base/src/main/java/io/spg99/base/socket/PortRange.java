package io.spg99.base.socket;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The TCP ports from {@code first} to {@code last}, both included. */
public record PortRange(int first, int last) {

    public static final int MAX_PORT = 65535;

    /** Linux gives higher ports to outgoing connections, and one of those could take a chosen port at once. */
    public static final PortRange DEFAULT = new PortRange(10_000, 31_999);

    public static final String RULE = "must be a range of ports from 1 to " + MAX_PORT + ", such as \"20000-20999\"";

    private static final Pattern FORM = Pattern.compile("([0-9]{1,5})-([0-9]{1,5})");

    public PortRange {
        if (!isValid(first, last)) {
            throw new IllegalArgumentException("not a range of ports: first=" + first + " last=" + last);
        }
    }

    /** Reads the form of {@link #toString}. */
    public static Optional<PortRange> parse(String text) {
        Matcher form = FORM.matcher(text.strip());
        if (!form.matches()) {
            return Optional.empty();
        }
        int first = Integer.parseInt(form.group(1));
        int last = Integer.parseInt(form.group(2));
        return isValid(first, last) ? Optional.of(new PortRange(first, last)) : Optional.empty();
    }

    private static boolean isValid(int first, int last) {
        return 0 < first && first <= last && last <= MAX_PORT;
    }

    public int size() {
        return last - first + 1;
    }

    @Override
    public String toString() {
        return first + "-" + last;
    }
}
