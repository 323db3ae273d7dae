package io.spg99.client.each;

import io.spg99.base.time.Durations;
import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import java.time.Duration;
import java.util.Optional;

/** Reads the options of {@code spg99 each} that several of its parts need. */
final class EachOptions {

    static final int DEFAULT_PARALLEL = 8;

    private EachOptions() {}

    static int number(Call call, String option, int least, int byDefault) {
        String text = call.value(option).orElse("" + byDefault).strip();
        if (!text.matches("\\d{1,9}") || Integer.parseInt(text) < least) {
            throw Failure.wrongCall("%s %s: must be a whole number of at least %d".formatted(option, text, least));
        }
        return Integer.parseInt(text);
    }

    static int parallel(Call call) {
        return number(call, "--parallel", 1, DEFAULT_PARALLEL);
    }

    static boolean rehearses(Call call) {
        return call.has("--rehearse") || call.has("--rehearse-only");
    }

    static Optional<Duration> runTimeout(Call call) {
        return call.value("--run-timeout")
                .map(text -> Durations.parse(text)
                        .filter(limit -> limit.toSeconds() > 0)
                        .orElseThrow(() -> Failure.wrongCall(
                                "--run-timeout must be a duration of at least a second, such as 90s or 10m")));
    }
}
