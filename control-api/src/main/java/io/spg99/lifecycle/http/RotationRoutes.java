package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.http.KeyRotation.CaStep;
import io.spg99.lifecycle.http.KeyRotation.Status;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Rotation of the master key and of the CA. A request that is answered with 202 continues when it is sent again. */
final class RotationRoutes {

    private static final List<String> STEPS =
            Stream.of(CaStep.values()).map(CaStep::word).toList();

    private final Optional<KeyRotation> rotation;

    RotationRoutes(Optional<KeyRotation> rotation) {
        this.rotation = rotation;
    }

    List<Route> routes() {
        return List.of(
                Route.of(HttpMethods.GET, "/v2/rotation", this::status).accountWide(),
                Route.of(HttpMethods.POST, "/v2/rotation/master-key", this::masterKey)
                        .accountWide()
                        .needs(Permission.values())
                        .body(List.of("replaces")),
                Route.of(HttpMethods.POST, "/v2/rotation/ca", this::ca)
                        .accountWide()
                        .needs(Permission.values())
                        .body(List.of("step")));
    }

    private CompletionStage<HttpResponse> status(ApiRequest request) {
        return rotation(request).status().thenApply(status -> Responses.json(StatusCodes.OK, status));
    }

    private CompletionStage<HttpResponse> masterKey(ApiRequest request) {
        return answer(rotation(request)
                .rotateMasterKey(request.body()
                        .value(
                                "replaces",
                                text -> Optional.of(text).filter(given -> given.matches("[0-9a-f]{32}")),
                                "must be the master key's fingerprint from GET /v2/rotation")));
    }

    private CompletionStage<HttpResponse> ca(ApiRequest request) {
        return answer(rotation(request)
                .rotateCa(request.body()
                        .word("step", RotationRoutes::step, STEPS)
                        .orElseThrow(() -> ApiError.badField(
                                "step", "field \"step\" is missing: give one of " + String.join(", ", STEPS)))));
    }

    private static Optional<CaStep> step(String word) {
        return Stream.of(CaStep.values())
                .filter(step -> step.word().equals(word))
                .findFirst();
    }

    private KeyRotation rotation(ApiRequest request) {
        if (request.key().scope() != Scope.GLOBAL) {
            throw ApiError.forbidden(
                    "only a global API key can rotate the platform's keys: use one with scope global",
                    Map.of("scope", request.key().scope().word()));
        }
        return rotation.orElseThrow(() -> ApiError.conflict("this API runs without a node, so it has no keys"));
    }

    private static CompletionStage<HttpResponse> answer(CompletionStage<Status> rotating) {
        return rotating.thenApply(status ->
                Responses.json(status.waitingFor().isEmpty() ? StatusCodes.OK : StatusCodes.ACCEPTED, status));
    }
}
