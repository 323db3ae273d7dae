package io.spg99.control.setting;

import com.typesafe.config.Config;
import io.spg99.base.share.Shares;
import io.spg99.base.thread.Blocking;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.gateway.login.AddressRanges;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Tells whether the operator allows subscriptions to a host, before there is a database that could try it. The answer
 * is advice: each compute node decides for itself, and also refuses the platform's internal ports.
 */
public final class SubscriptionSourceRoutes {

    /** A look-up of a name occupies a thread. */
    private static final int AT_ONCE = 8;

    record Verdict(boolean allowed, Optional<String> reason) {}

    private final SourcePolicy policy;
    private final Shares lookUps = new Shares(AT_ONCE);

    public SubscriptionSourceRoutes(Config config) {
        AddressRanges allowed = AddressRanges.parse(config.getStringList(SourcePolicy.SETTING));
        this.policy = new SourcePolicy(SourcePolicy.Purpose.SUBSCRIPTION, allowed::contains, address -> false);
    }

    public List<Route> routes() {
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
