package io.spg99.client.option;

import io.spg99.base.time.Durations;
import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * A point in a database's history: a time, an LSN, the name of a restore point, or now.
 *
 * @param value as the API takes it; a time is absolute and in UTC
 */
public record MomentArgument(String value) {

    public static final String FORMS = "a time like '14:05 local', '2h ago', an LSN, or a restore point";

    public static final MomentArgument NOW = new MomentArgument("now");

    private static final Pattern LSN = Pattern.compile("\\p{XDigit}{1,8}/\\p{XDigit}{1,8}");
    private static final Pattern POINT = Pattern.compile("(?!(?i:now$|today|yesterday|tomorrow))[A-Za-z][\\w.-]{0,62}");

    /** Reads {@code --at}. A relative time counts from the server's clock, and is fixed by this call. */
    public static MomentArgument of(Call call) {
        return of(call, "--at");
    }

    public static MomentArgument of(Call call, String option) {
        return call.value(option)
                .map(text ->
                        parse(option, text, TimeOptions.from(call.api().now().truncatedTo(ChronoUnit.MILLIS))))
                .orElse(NOW);
    }

    static MomentArgument parse(String text, TimeOptions times) {
        return parse("--at", text, times);
    }

    private static MomentArgument parse(String option, String text, TimeOptions times) {
        String word = text.strip();
        if (word.equalsIgnoreCase(NOW.value)) {
            return NOW;
        }
        if (LSN.matcher(word).matches()) {
            return new MomentArgument(word.toUpperCase(Locale.ROOT));
        }
        if (POINT.matcher(word).matches() && Durations.parse(word).isEmpty()) {
            return new MomentArgument(word);
        }
        return times.before(option, text)
                // Other options read 1405 as seconds. Here it is more likely a mistyped 14:05.
                .filter(time -> !word.matches("\\d{1,7}"))
                .map(Instant::toString)
                .map(MomentArgument::new)
                .orElseThrow(() -> Failure.wrongCall(
                        "%s %s: %s, how long ago like '10 minutes ago', an LSN like 0/1A2B3C8, a restore point, or now"
                                .formatted(option, text, TimeOptions.RULE)));
    }

    /** Returns the time that the server has taken for {@code now}, or else this moment. */
    public MomentArgument resolved(Json time) {
        return equals(NOW) && !time.isNull() ? new MomentArgument(time.text()) : this;
    }

    /** Returns the words for it in a message. Commit times have microseconds, so further digits mean nothing. */
    @Override
    public String toString() {
        if (POINT.matcher(value).matches()) {
            return "the restore point " + value;
        }
        return LSN.matcher(value).matches() ? "LSN " + value : value.replaceFirst("T(.{8,15})\\d*Z", " $1 UTC");
    }
}
