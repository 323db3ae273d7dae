package io.spg99.client.option;

import io.spg99.base.time.Durations;
import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** The setting {@code history_retention}, which also shows whether a server keeps histories. */
public final class HistoryRetention {

    public static final String FIELD = DatabaseSetting.HISTORY_RETENTION.field();

    private HistoryRetention() {}

    /** Asks before a change shortens a database's history. A script is not asked, so that it goes on working. */
    public static void askBeforeShortening(Call call, DatabaseName name, Json settings) {
        if (settings.has(FIELD) && call.caller().terminal().isPresent() && !call.has("--yes")) {
            question(call.api(), name, settings.get(FIELD)).ifPresent(call::confirm);
        }
    }

    /** Returns empty if the wanted retention is not shorter than the present one. */
    static Optional<String> question(Api api, DatabaseName name, Json wanted) {
        String before = api.get(name.path()).text(FIELD);
        String after = (wanted.equals(SettingValues.RESET)
                        ? SettingValues.defaults(api).getOrDefault(FIELD, wanted)
                        : wanted)
                .text();
        if (before.isEmpty() || SettingValues.guard(FIELD, before, after).isEmpty()) {
            return Optional.empty();
        }
        Instant now = api.now().truncatedTo(ChronoUnit.SECONDS);
        Instant keptFrom = now.minus(Durations.parse(after).orElseThrow());
        // A branch key may not read the history, which can be as long as its retention.
        Instant earliest = api.getIfAllowed(name.path() + "/history?limit=1")
                .map(history -> Instant.parse(history.text("earliest")).truncatedTo(ChronoUnit.SECONDS))
                .orElseGet(() -> now.minus(Durations.parse(before).orElseThrow()));
        String loss = earliest.isBefore(keptFrom)
                ? "This discards %s of history for good, from %s to %s."
                        .formatted(length(Duration.between(earliest, keptFrom)), earliest, keptFrom)
                : "Its history begins at %s, so nothing is discarded yet.".formatted(earliest);
        return Optional.of("Shorten the history of %s from %s to %s? %s".formatted(name, before, after, loss));
    }

    private static String length(Duration time) {
        return time.toDays() == 0 ? Durations.format(time) : "%dd%dh".formatted(time.toDays(), time.toHoursPart());
    }
}
