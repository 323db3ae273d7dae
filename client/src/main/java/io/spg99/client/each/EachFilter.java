package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.LabelSelector;
import io.spg99.client.option.TimeOptions;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The options {@code --label} and {@code --changed-since} of {@code spg99 each}, which the server's lists apply. */
final class EachFilter {

    static final String CHANGED_SINCE = "--changed-since";

    /** The server's field for the time from which a later list misses no change. */
    static final String NEXT = "next_changed_since";

    private final Call call;
    private final LabelSelector labels;

    /** It is fixed once, so that all pages and listings mean the same time. */
    private Optional<String> since;

    /** What the first page of the first listing has said. */
    private Optional<Instant> next = Optional.empty();

    EachFilter(Call call) {
        this.call = call;
        this.labels = LabelSelector.of(call);
        this.since = call.value(CHANGED_SINCE)
                .map(text -> TimeOptions.past(CHANGED_SINCE, text, call.api().now()));
    }

    /** Whether a listing has all databases of its tenants. */
    boolean isEmpty() {
        return labels.isEmpty() && since.isEmpty();
    }

    LabelSelector labels() {
        return labels;
    }

    Optional<String> since() {
        return since;
    }

    Optional<Instant> next() {
        return next;
    }

    /** Gives the databases that pass. An awake one may have changed, whatever its {@code changed_at} says. */
    void list(String path, Consumer<Json> action) {
        listChanged(labels.addTo(path), database -> {
            if (labels.matches(database)) {
                action.accept(database);
            }
        });
    }

    private void listChanged(String path, Consumer<Json> action) {
        call.api().forEach(Api.query(path, "changed_since", since.orElse("")), this::takeNext, action);
    }

    /** Each page counts, because the nodes behind one address can have different releases. */
    private void takeNext(Json page) {
        if (since.isEmpty()) {
            return;
        }
        Instant told = Selected.time(page.get(NEXT))
                .orElseThrow(() -> Failure.failed("%s has ignored %s: upgrade the server to 0.7.0 or later"
                        .formatted(call.serverUrl(), CHANGED_SINCE)));
        next = next.or(() -> Optional.of(told));
    }

    /** A customer who has missed the template's migration differs from it without any change of its own. */
    void takeUnchangedOnesIfChanged(Selected template) {
        if (since.isEmpty()) {
            return;
        }
        Set<String> changed = new HashSet<>();
        listChanged(template.name().listPath(), database -> changed.add(database.text("id")));
        if (changed.contains(template.id())) {
            call.say("%s has changed since %s or is awake, so the unchanged databases are compared too."
                    .formatted(template.name(), since.get()));
            since = Optional.empty();
        }
    }

    /**
     * Says where the next command can begin. Call it only if no database is left to do.
     *
     * @param continues some runs are those of an earlier command, so their databases may have changed again before
     *     this one began
     */
    void sayNextTime(boolean continues) {
        (continues ? since : next.map(Instant::toString))
                .ifPresent(time ->
                        call.say("To miss no later change, use %s %s next time.".formatted(CHANGED_SINCE, time)));
    }
}
