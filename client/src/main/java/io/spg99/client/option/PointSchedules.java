package io.spg99.client.option;

import io.spg99.base.text.Quoting;
import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Plural;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The setting {@code point_schedule}, and what a restore point says about it. */
public final class PointSchedules {

    public static final String FIELD = DatabaseSetting.POINT_SCHEDULE.field();

    private static final String STANDS_FOR = "stands_for";

    private PointSchedules() {}

    /**
     * Names the points that a change deletes, and asks on a terminal. A script is not asked, so that it goes on
     * working.
     */
    public static void askBeforeShortening(Call call, DatabaseName name, Json settings) {
        loss(call.api(), name, settings).ifPresent(loss -> {
            if (call.caller().terminal().isPresent() && !call.has("--yes")) {
                call.confirm(loss + " Continue?");
            } else {
                call.say(loss);
            }
        });
    }

    /** Returns empty if the settings delete no point that is kept now. */
    public static Optional<String> loss(Api api, DatabaseName name, Json settings) {
        if (!settings.has(FIELD)) {
            return Optional.empty();
        }
        Json wanted = settings.get(FIELD);
        String after = (wanted.equals(SettingValues.RESET)
                        ? SettingValues.defaults(api).getOrDefault(FIELD, wanted)
                        : wanted)
                .text();
        if (SettingValues.guard(FIELD, api.get(name.path()).text(FIELD), after).isEmpty()) {
            return Optional.empty();
        }
        List<String> lost = api
                .getIfAllowed(name.path() + "/restore-points?not_kept_by=" + Quoting.url(after))
                .orElse(Json.NULL)
                .items("items")
                .stream()
                .map(point -> point.text("name"))
                .toList();
        return lost.isEmpty()
                ? Optional.empty()
                : Optional.of("The schedule %s deletes %s of %s for good: %s."
                        .formatted(after, Plural.of(lost.size(), "restore point"), name, String.join(", ", lost)));
    }

    /**
     * Returns a point for a table. It has a text for its periods, and lacks the fields of a schedule if it stands for
     * none.
     */
    public static Json inWords(Json point) {
        Json shown = Json.object();
        point.fields().forEach((field, value) -> {
            if (!List.of(STANDS_FOR, "scheduled", "late").contains(field)) {
                shown.with(field, value);
            }
        });
        if (!point.items(STANDS_FOR).isEmpty()) {
            String periods =
                    point.items(STANDS_FOR).stream().map(PointSchedules::range).collect(Collectors.joining(", "));
            shown.with(STANDS_FOR, periods + (point.isTrue("late") ? " (a later state)" : ""));
        }
        if (point.isTrue("scheduled") && point.isNull("expires_at")) {
            shown.with("expires_at", "by schedule");
        }
        return shown;
    }

    private static String range(Json periods) {
        String first = periods.text("first");
        String last = periods.text("last");
        return first.equals(last)
                ? periods.text("period") + " " + first
                : "%ss %s to %s".formatted(periods.text("period"), first, last);
    }
}
