package io.spg99.client.option;

import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The options that add and remove labels of a database, and the text in which tables show them. */
public final class LabelOptions {

    public static final String FIELD = DatabaseSetting.LABELS.field();
    public static final String REMOVE = "--remove-label";

    private LabelOptions() {}

    /** Returns the request's field. It is an object, which keeps the other labels, unless the call removes all. */
    static Optional<Json> read(Call call) {
        Optional<String> added = call.value(LabelSelector.OPTION);
        Optional<String> removed = call.value(REMOVE);
        if (added.filter(LabelOptions::removesAll).isPresent()) {
            return Optional.of(Json.of(Labels.NONE.text()));
        }
        Json change = Json.object();
        added.ifPresent(text -> pairs(LabelSelector.OPTION, text).pairs().forEach(change::with));
        for (String item : removed.map(text -> text.split(",", -1)).orElse(new String[0])) {
            String name = item.strip();
            try {
                Labels.checkName(name);
            } catch (Labels.Invalid e) {
                throw Failure.wrongCall(
                        REMOVE + ": " + (name.contains("=") ? "give only the name, without a value" : e.reason()));
            }
            if (!change.isNull(name)) {
                throw Failure.wrongCall("the label %s is both set and removed: choose one".formatted(name));
            }
            change.with(name, Json.NULL);
        }
        return change.fields().isEmpty() ? Optional.empty() : Optional.of(change);
    }

    /**
     * Returns the text of all labels that a database has after a request.
     *
     * @throws Failure if they would be too many
     */
    public static Json after(Json database, Json requested) {
        if (!requested.isObject()) {
            return requested;
        }
        SortedMap<String, String> pairs = new TreeMap<>();
        database.get(FIELD).fields().forEach((name, value) -> pairs.put(name, value.text()));
        requested
                .fields()
                .forEach((name, value) -> pairs.compute(name, (_, _) -> value.isNull() ? null : value.text()));
        try {
            return Json.of(new Labels(pairs).text());
        } catch (Labels.Invalid e) {
            throw Failure.failed(e.reason());
        }
    }

    private static boolean removesAll(String text) {
        return DatabaseSetting.isReset(text) || text.strip().equalsIgnoreCase(Labels.NONE.text());
    }

    static Labels pairs(String option, String text) {
        try {
            return Labels.parsePairs(text);
        } catch (Labels.Invalid e) {
            throw Failure.wrongCall(option + ": " + e.reason());
        }
    }

    /** Returns the {@link #text} for a table, or null if there are no labels. */
    public static Json cell(Json labels) {
        return labels.fields().isEmpty() ? Json.NULL : Json.of(text(labels));
    }

    /** Returns the API's object of labels as {@code plan=pro,ring=canary}. The text is empty if there are none. */
    public static String text(Json labels) {
        return labels.fields().entrySet().stream()
                .map(pair -> pair.getKey() + "=" + pair.getValue().text())
                .collect(Collectors.joining(","));
    }
}
