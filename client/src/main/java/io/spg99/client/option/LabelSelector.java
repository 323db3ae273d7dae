package io.spg99.client.option;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.Labels;

/** The labels by which a command selects databases. All of them must match. */
public record LabelSelector(Labels wanted) {

    public static final String OPTION = "--label";
    public static final String FORM = OPTION + " " + Command.Option.PAIR;

    public static final LabelSelector ALL = new LabelSelector(Labels.NONE);

    public static LabelSelector of(Call call) {
        return of(call, OPTION);
    }

    public static LabelSelector of(Call call, String option) {
        return call.value(option)
                .map(text -> new LabelSelector(LabelOptions.pairs(option, text)))
                .orElse(ALL);
    }

    public boolean isEmpty() {
        return wanted.isEmpty();
    }

    /** Adds the filter to the path of a list. A server without labels refuses that path. */
    public String addTo(String path) {
        return Api.query(path, "label", toString());
    }

    /** @throws Failure if the server has sent no labels, and so cannot have applied the filter */
    public boolean matches(Json database) {
        if (isEmpty()) {
            return true;
        }
        Json labels = database.get(LabelOptions.FIELD);
        if (!labels.isObject()) {
            throw Failure.failed("the server does not know labels: upgrade it to 0.7.0 or later");
        }
        return wanted.pairs().entrySet().stream()
                .allMatch(pair -> labels.text(pair.getKey()).equals(pair.getValue()));
    }

    @Override
    public String toString() {
        return String.join(",", wanted.items());
    }
}
