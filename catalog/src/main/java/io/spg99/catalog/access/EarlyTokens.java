package io.spg99.catalog.access;

import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/**
 * Holds the node tokens that are made before there is a catalog. They are gone with this process unless {@link
 * #moveTo} has put them there.
 */
public final class EarlyTokens implements NodeTokens {

    private final Map<String, Terms> tokens = new ConcurrentHashMap<>();
    private final Clock clock;

    /** Present after {@link #moveTo}. It completes when all tokens are in the catalog. */
    private Optional<CompletionStage<NodeTokens>> catalog = Optional.empty();

    public EarlyTokens(Clock clock) {
        this.clock = clock;
    }

    @Override
    public CompletionStage<Done> add(String token, Terms terms) {
        return ask(known -> known.add(token, terms), () -> {
            tokens.values().removeIf(old -> !old.expiresAt().isAfter(clock.instant()));
            tokens.put(token, terms);
            return Done.getInstance();
        });
    }

    @Override
    public CompletionStage<Verdict> check(String token, Set<String> roles) {
        return ask(known -> known.check(token, roles), () -> {
            Terms terms = tokens.get(token);
            return terms == null ? new Verdict.Unknown() : terms.verdict(roles, clock.instant());
        });
    }

    @Override
    public CompletionStage<Verdict> use(String token, Set<String> roles) {
        return ask(known -> known.use(token, roles), () -> {
            AtomicReference<Verdict> verdict = new AtomicReference<>(new Verdict.Unknown());
            tokens.computeIfPresent(token, (known, terms) -> {
                verdict.set(terms.verdict(roles, clock.instant()));
                return verdict.get() instanceof Verdict.Good
                        ? new Terms(terms.roles(), terms.expiresAt(), Optional.of(clock.instant()), terms.keyId())
                        : terms;
            });
            return verdict.get();
        });
    }

    private synchronized <T> CompletionStage<T> ask(Function<NodeTokens, CompletionStage<T>> there, Supplier<T> here) {
        return catalog.map(moved -> moved.thenCompose(there))
                .orElseGet(() -> CompletableFuture.completedStage(here.get()));
    }

    /**
     * Moves all tokens to the catalog, and passes later requests on to it. Used tokens move too, so that a node with
     * one is told that it was used.
     */
    public synchronized CompletionStage<?> moveTo(NodeTokens others) {
        CompletionStage<NodeTokens> moved = CompletableFuture.allOf(tokens.entrySet().stream()
                        .map(token ->
                                others.add(token.getKey(), token.getValue()).toCompletableFuture())
                        .toArray(CompletableFuture[]::new))
                .thenApply(done -> others);
        catalog = Optional.of(moved);
        return moved;
    }
}
