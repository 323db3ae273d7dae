package io.spg99.control.openid;

import com.nimbusds.jose.jwk.JWKSet;
import com.typesafe.config.Config;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.SteadyClock;
import io.spg99.catalog.access.Person;
import io.spg99.control.rule.Refused;
import io.spg99.settings.IdentifyingClaims;
import java.io.IOException;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One OpenID provider. Nothing is sent to it before the first sign-in, so a node starts and serves while it is down. A
 * stage fails with {@link SignInRefused} if the caller has proved nothing, and with {@link Refused} if the provider
 * cannot be used now. Thread-safe.
 */
public final class Provider {

    private static final Logger LOG = LoggerFactory.getLogger(Provider.class);

    /** This bounds the connections and the memory that a slow provider can hold. */
    static final int MOST_AT_ONCE = 64;

    private static final Duration WARNING_PAUSE = Duration.ofMinutes(1);

    /**
     * The secrets of one sign-in in a browser, which keeps them in a sealed cookie meanwhile.
     *
     * @param redirect the Console's URL
     */
    public record Attempt(String redirect, String state, String nonce, String verifier) {
        @Override
        public String toString() {
            return "Attempt[]";
        }
    }

    public record Identity(Person person, Claims claims, IdentifyingClaims identifying) {

        /** Returns why a grant with these claims does not apply, or empty if it does. */
        public Optional<Claims.Mismatch> mismatch(Map<String, String> wanted) {
            return identifying.anyIn(wanted)
                    ? claims.mismatch(wanted, identifying)
                    : Optional.of(new Claims.Mismatch(
                            identifying.forms().getFirst(),
                            "the grant admits nobody, because none of its claims names an owner"));
        }
    }

    private final ProviderSettings settings;
    private final InstantSource steady;
    private final ProviderHttp http;
    private final FetchedDocument<ProviderDiscovery> discovery;
    private final IdTokens tokens;
    private final CodeFlow flow;
    private final Semaphore running = new Semaphore(MOST_AT_ONCE);
    private final AtomicReference<Instant> nextWarning = new AtomicReference<>(Instant.MIN);

    Provider(ProviderSettings settings, ProviderHttp http, InstantSource clock, InstantSource steady) {
        this.settings = settings;
        this.steady = steady;
        this.http = http;
        this.discovery = new FetchedDocument<>(() -> ProviderDiscovery.fetch(settings.issuer(), http), steady);
        this.tokens = new IdTokens(settings, new FetchedDocument<>(this::fetchKeys, steady), clock, steady);
        this.flow = new CodeFlow(settings, discovery, tokens, http);
    }

    public static List<Provider> forPeople(Config root) {
        return all(root, true);
    }

    public static List<Provider> forJobs(Config root) {
        return all(root, false);
    }

    private static List<Provider> all(Config root, boolean forPeople) {
        Duration limit = root.getDuration("spg99.sign-in.provider-timeout");
        return ProviderSettings.all(root).stream()
                .filter(settings -> settings.isForPeople() == forPeople)
                .map(settings -> new Provider(
                        settings,
                        new ProviderHttp(settings.caFile(), limit, limit.dividedBy(2), System.getenv()),
                        ClusterClock.CLOCK,
                        SteadyClock.CLOCK))
                .toList();
    }

    public String name() {
        return settings.name();
    }

    /** Returns the URL at which a person signs in. */
    public CompletionStage<String> begin(Attempt attempt) {
        return run(() -> flow.url(attempt));
    }

    /** Exchanges the code with which the browser has returned. The caller has compared the state. */
    public CompletionStage<Identity> complete(Attempt attempt, String code, Optional<String> issuer) {
        return run(() -> identity(flow.complete(attempt, code, issuer)));
    }

    /** Checks the token of a CI job. */
    public CompletionStage<Identity> check(String token) {
        if (settings.isForPeople()) {
            throw new IllegalStateException("a person's token counts only with its nonce: provider=" + name());
        }
        return run(() -> identity(tokens.check(token, Optional.empty())));
    }

    private Identity identity(Claims claims) {
        return new Identity(claims.person(settings), claims, settings.identifying());
    }

    private JWKSet fetchKeys() throws IOException, InterruptedException {
        Map<String, Object> json = settings.keysFile().isPresent()
                ? ProviderHttp.json(ProviderHttp.read(settings.keysFile().get(), "keys-file"))
                : http.document(discovery.get().url("jwks_uri"), "signing keys");
        try {
            return JWKSet.parse(json).toPublicJWKSet();
        } catch (ParseException e) {
            throw new IOException("its signing keys are not a JSON Web Key Set", e);
        }
    }

    /** Runs blocking work on a thread of its own, which the time limit interrupts. */
    private <T> CompletionStage<T> run(FetchedDocument.Source<T> work) {
        if (!running.tryAcquire()) {
            return CompletableFuture.failedStage(Refused.of(
                    Refused.Kind.TOO_MANY, "too many sign-ins are waiting for the provider: try again in a moment"));
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread thread = Thread.ofVirtual().name("sign-in").start(() -> {
            try {
                result.complete(work.fetch());
            } catch (IOException | InterruptedException | RuntimeException e) {
                result.completeExceptionally(e);
            } finally {
                running.release();
            }
        });
        return result.orTimeout(http.limit().toMillis(), TimeUnit.MILLISECONDS)
                .exceptionallyCompose(failure -> CompletableFuture.failedStage(
                        switch (failure) {
                            case TimeoutException late -> {
                                thread.interrupt();
                                yield unavailable("it has not answered in time");
                            }
                            case IOException broken -> unavailable(String.valueOf(broken.getMessage()));
                            default -> failure;
                        }));
    }

    private Refused unavailable(String reason) {
        Instant now = steady.instant();
        Instant next = nextWarning.get();
        if (!now.isBefore(next) && nextWarning.compareAndSet(next, now.plus(WARNING_PAUSE))) {
            LOG.warn("sign-ins fail: provider={} reason={}", name(), reason);
        }
        return Refused.of(Refused.Kind.UNAVAILABLE, "the provider " + name() + " cannot be used: " + reason);
    }
}
