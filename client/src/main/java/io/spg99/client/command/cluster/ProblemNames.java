package io.spg99.client.command.cluster;

import io.spg99.client.api.Api;
import io.spg99.client.io.Json;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Puts TENANT/DB into the problems of health, which anybody can read and which therefore have only IDs. */
final class ProblemNames {

    /** An ID after a slash is part of an object's key, and stays. */
    private static final Pattern ID = Pattern.compile("(?<=database |databases |, )[0-9a-f]{32}\\b");

    private static final int MOST_IDS = 20;

    /** The server waits one second for a database that does not answer. */
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final Map<String, CompletableFuture<String>> names = new HashMap<>();

    /** Begins all searches at once, unless they cannot succeed. */
    ProblemNames(Api api, Json health) {
        List<Json> problems = health.items("problems");
        if (api.server().key().isEmpty() || !health.isTrue("ready")) {
            return;
        }
        problems.stream()
                .flatMap(problem -> ID.matcher(problem.text("message")).results())
                .map(MatchResult::group)
                .distinct()
                .limit(MOST_IDS)
                .forEach(id -> names.put(id, search(api, id)));
    }

    /** Returns the problem's message. An ID stays if the key may not see its database, or the search is slow. */
    String message(Json problem) {
        boolean fixNeedsId = problem.text("fix").contains("this ID");
        return ID.matcher(problem.text("message")).replaceAll(match -> {
            String id = match.group();
            CompletableFuture<String> search = names.get(id);
            String name = search == null ? id : search.join();
            return Matcher.quoteReplacement(fixNeedsId && !name.equals(id) ? name + " (" + id + ")" : name);
        });
    }

    private static CompletableFuture<String> search(Api api, String id) {
        return CompletableFuture.supplyAsync(
                        () -> name(api, id), Thread.ofPlatform().daemon()::start)
                .exceptionally(failure -> id)
                .completeOnTimeout(id, LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static String name(Api api, String id) {
        return api.send("GET", Api.query("/v2/dbs", "search", id), "").json().items("items").stream()
                .filter(database -> database.text("id").equals(id))
                .map(database -> database.text("tenant") + "/" + database.text("name"))
                .findFirst()
                .orElse(id);
    }
}
