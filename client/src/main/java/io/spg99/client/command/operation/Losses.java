package io.spg99.client.command.operation;

import io.spg99.client.api.Api;
import io.spg99.client.api.Refusals;
import io.spg99.client.io.Json;
import java.util.List;
import java.util.Set;

/** Reads the API's field {@code losses}, and tells the server that the user has accepted them. */
public final class Losses {

    /** The kinds of objects that an upgrade or a change of build affects without losing any data. */
    private static final Set<String> AFFECTED = Set.of(
            "published_table",
            "stored_words",
            "partition_bounds",
            "generated_column",
            "invalid_index",
            "extension",
            "rebuilt_index");

    private static final String DROP_SLOTS = "drop_slots";

    private Losses() {}

    static boolean onlyAffects(Json loss) {
        return AFFECTED.contains(loss.text("kind"));
    }

    public static List<String> slots(List<Json> losses) {
        return losses.stream()
                .filter(loss -> loss.text("kind").equals("slot"))
                .map(loss -> loss.text("name"))
                .toList();
    }

    /** Begins an upgrade or a change of build. Release 0.6.0 drops the slots anyway, and does not know the field. */
    public static Json accepting(List<Json> losses, Api api, String method, String path, Json request) {
        if (slots(losses).isEmpty()) {
            return api.call(method, path, request);
        }
        Api.Answer answer =
                api.send(method, path, request.with(DROP_SLOTS, true).line());
        if (!answer.good() && Refusals.isUnknownField(answer, DROP_SLOTS)) {
            request.remove(List.of(DROP_SLOTS));
            return api.call(method, path, request);
        }
        if (!answer.good()) {
            throw api.failure(path, answer);
        }
        return Json.parse(answer.text());
    }
}
