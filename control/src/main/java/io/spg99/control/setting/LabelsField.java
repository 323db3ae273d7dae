package io.spg99.control.setting;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Reads the labels of a request. An object changes the labels that it names, and a string replaces all. */
final class LabelsField {

    private static final String NAME = DatabaseSetting.LABELS.field();

    private LabelsField() {}

    static Optional<String> read(JsonBody body) {
        if (!body.has(NAME)) {
            return Optional.empty();
        }
        JsonNode given = body.tree().path(NAME);
        try {
            return Optional.of(
                    given.isTextual() ? Labels.parse(given.textValue()).text() : change(given));
        } catch (Labels.Invalid e) {
            throw ApiError.field(NAME, "is invalid: " + e.reason());
        }
    }

    /** A whole number or a boolean is taken as its text. A fraction is not, because 1.10 would become 1.1. */
    private static String change(JsonNode given) {
        if (!given.isObject()
                || given.valueStream().anyMatch(value -> value.isContainerNode() || value.isFloatingPointNumber())) {
            throw ApiError.field(NAME, "must be an object of strings, like {\"plan\": \"pro\"}");
        }
        Map<String, Optional<String>> values = new LinkedHashMap<>();
        given.forEachEntry(
                (name, value) -> values.put(name, value.isNull() ? Optional.empty() : Optional.of(value.asText())));
        return Labels.Type.change(values);
    }
}
