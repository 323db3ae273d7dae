package io.spg99.lifecycle.http;

import com.typesafe.config.Config;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.storage.share.Shares;
import io.spg99.storage.thread.Blocking;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Tells whether the operator allows subscriptions to a host, before there is a database that could try it. The answer
 * is advice: each compute node decides for itself, and also refuses the platform's own ports.
 */
final class SubscriptionSourceRoutes {

    /** A look-up of a name occupies a thread. */
    private static final int AT_ONCE = 8;

    record Verdict(boolean allowed, Optional<String> reason) {}

    private final SourcePolicy policy;
    private final Shares lookUps = new Shares(AT_ONCE);

    SubscriptionSourceRoutes(Config config) {
        AddressRanges allowed = AddressRanges.parse(config.getStringList(SourcePolicy.SETTING));
        this.policy = new SourcePolicy(SourcePolicy.Purpose.SUBSCRIPTION, allowed::contains, address -> false);
    }

    List<Route> routes() {
        return List.of(Route.get("/v2/subscription-source", this::check).query("host"));
    }

    private CompletionStage<HttpResponse> check(ApiRequest request) {
        String host = request.query("host").orElse("");
        Shares.Place place = lookUps.takeOne(
                        new Shares.Holder(request.key().tenantId().orElse(""), host))
                .orElseThrow(() -> ApiError.unavailable("too many host names are being resolved; try again"));
        return Blocking.run(task -> Thread.ofPlatform().daemon().start(task), () -> verdict(host))
                .whenComplete((verdict, failure) -> place.close())
                .thenApply(verdict -> Responses.ok(verdict));
    }

    private Verdict verdict(String host) {
        try {
            return new Verdict(!policy.resolve(host, "", "").isEmpty(), Optional.empty());
        } catch (SourcePolicy.Refused e) {
            return new Verdict(false, Optional.ofNullable(e.getMessage()));
        }
    }
}
