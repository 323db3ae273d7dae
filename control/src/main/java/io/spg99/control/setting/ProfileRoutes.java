package io.spg99.control.setting;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.typesafe.config.Config;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.lifecycle.model.Profile;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists the CPU and memory of L1 to L5, which an operator can change in the settings. */
public final class ProfileRoutes {

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Size(String name, double cpus, long memoryBytes) {}

    private final List<Size> sizes;

    public ProfileRoutes(Config config) {
        this.sizes = Arrays.stream(Profile.values())
                .map(profile -> io.spg99.compute.spec.ServerProfile.named(profile.name(), config))
                .map(profile -> new Size(profile.name(), profile.cpus(), (long) profile.memoryMb() << 20))
                .toList();
    }

    public List<Route> routes() {
        return List.of(Route.get("/v2/profiles", this::list));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        return completedStage(Responses.ok(Map.of("items", sizes)));
    }
}
