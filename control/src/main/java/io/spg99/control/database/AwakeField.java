package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.SubscriberRows;
import io.spg99.control.cluster.ClusterGateways;
import io.spg99.gateway.client.AwakeCause;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.client.ClientService.Causes;
import io.spg99.gateway.client.ClientService.FindCauses;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.view.DatabaseView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The field {@code awake_because} of a database: what keeps it from falling asleep. */
public record AwakeField(SubscriberRows subscribers, ClusterGateways gateways) {

    private static final String NAME = "awake_because";

    private static final int MAX_CLIENT_CAUSES = 10;

    /** A frozen Gateway delays every request for an awake database by this much, until the cluster has noticed it. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(1);

    /** Returns the field, or nothing if the database is not awake. */
    CompletionStage<Map<String, ?>> of(DatabaseView view, List<String> jobs) {
        return view.state().equals(Lifecycle.READY.word())
                ? causes(view, jobs).thenApply(causes -> Map.of(NAME, causes))
                : completedStage(Map.of());
    }

    /** @param jobs a sentence for each scheduled job that keeps the database awake */
    CompletionStage<List<Map<String, Object>>> causes(DatabaseView view, List<String> jobs) {
        Duration timeout = IdleTimeout.parse(view.idleTimeout()).orElseThrow();
        CompletionStage<Boolean> subscribed =
                view.readers().subscriptions().isEmpty() ? completedStage(false) : subscribers.isSubscriber(view.id());
        return gateways.<Causes>ask(
                        replyTo -> new FindCauses(view.id(), timeout, MAX_CLIENT_CAUSES, replyTo), ANSWER_LIMIT)
                .thenCombine(subscribed, (answers, subscriber) -> entries(timeout, subscriber, jobs, answers));
    }

    private static List<Map<String, Object>> entries(
            Duration timeout, boolean subscriber, List<String> jobs, ClusterGateways.Answers<Causes> answers) {
        List<Map<String, Object>> entries = new ArrayList<>();
        if (timeout.equals(IdleTimeout.NEVER)) {
            entries.add(entry("idle_timeout", "its idle_timeout is never"));
        }
        if (subscriber) {
            entries.add(entry("subscription", "it has an enabled subscription"));
        }
        jobs.forEach(job -> entries.add(entry("job", job)));
        merge(answers.received()).forEach(cause -> entries.add(entry(cause)));
        if (answers.missing() > 0) {
            entries.add(entry("unknown", "a Gateway that did not answer may have clients"));
        }
        return entries;
    }

    /**
     * The things that clients hold are listed first. Such a client's recent statements are listed too only if they
     * repeat.
     */
    private static Stream<AwakeCause> merge(List<Causes> answers) {
        Map<List<?>, AwakeCause> distinct = new LinkedHashMap<>();
        answers.stream()
                .flatMap(answer -> answer.causes().stream())
                .sorted(Comparator.comparing(AwakeCause::lastRequestAt))
                .forEach(cause -> distinct.merge(List.of(cause.reason(), cause.origin()), cause, AwakeField::together));
        List<AwakeCause> held =
                distinct.values().stream().filter(cause -> !isRecent(cause)).toList();
        Set<ClientOrigin> holders = held.stream().map(AwakeCause::origin).collect(Collectors.toSet());
        Stream<AwakeCause> recent = distinct.values().stream()
                .filter(cause ->
                        isRecent(cause) && (cause.intervalSeconds().isPresent() || !holders.contains(cause.origin())))
                .sorted(Comparator.comparing(AwakeCause::lastRequestAt).reversed());
        return Stream.concat(held.stream(), recent).limit(MAX_CLIENT_CAUSES);
    }

    private static boolean isRecent(AwakeCause cause) {
        return cause.reason().equals(AwakeCause.RECENT_STATEMENT);
    }

    /** Behind a load balancer, each Gateway sees only a part of one job's statements, so their rates add up. */
    private static AwakeCause together(AwakeCause earlier, AwakeCause later) {
        if (!isRecent(later)) {
            return earlier;
        }
        double perSecond = Stream.of(earlier, later)
                .flatMap(cause -> cause.intervalSeconds().stream())
                .mapToDouble(seconds -> 1.0 / seconds)
                .sum();
        Optional<Long> interval =
                perSecond == 0 ? Optional.empty() : Optional.of(Math.max(1, Math.round(1 / perSecond)));
        return new AwakeCause(later.reason(), later.origin(), later.clientId(), later.lastRequestAt(), interval);
    }

    private static Map<String, Object> entry(String reason, String message) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("reason", reason);
        json.put("message", message);
        return json;
    }

    private static Map<String, Object> entry(AwakeCause cause) {
        ClientOrigin origin = cause.origin();
        Map<String, Object> json = entry(
                cause.reason(),
                origin.isOfPlatform()
                        ? "the platform itself has used it, to answer a request (" + origin.applicationName() + ")"
                        : "a client " + does(cause) + ": " + origin.describe());
        json.put("role", origin.role());
        json.put("address", origin.address());
        json.put("application_name", origin.applicationName());
        json.put("platform", origin.isOfPlatform());
        json.put("last_request_at", cause.lastRequestAt());
        cause.clientId().ifPresent(id -> json.put("client_id", id));
        cause.intervalSeconds().ifPresent(seconds -> json.put("interval_seconds", seconds));
        return json;
    }

    private static String does(AwakeCause cause) {
        return switch (cause.reason()) {
            case AwakeCause.REPLICATION -> "has a replication connection";
            case AwakeCause.SESSION_MODE -> "is connected in session mode";
            case AwakeCause.TRANSACTION -> "is idle in a transaction";
            case AwakeCause.RUNNING_STATEMENT -> "is running a statement";
            case AwakeCause.RECENT_STATEMENT ->
                cause.intervalSeconds()
                        .map(seconds -> seconds == 1
                                ? "sends a statement every second or more often"
                                : "sends a statement about every " + seconds + " seconds")
                        .orElse("has logged in or sent a statement within the idle timeout");
            case "advisory_lock" -> "holds an advisory lock";
            case "temporary_object" -> "has a temporary table or another temporary object";
            case "hold_cursor" -> "has a cursor WITH HOLD";
            default -> "is pinned to its server connection (" + cause.reason() + ")";
        };
    }
}
