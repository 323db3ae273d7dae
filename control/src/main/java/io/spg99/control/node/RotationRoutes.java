package io.spg99.control.node;

import io.spg99.control.cluster.KeyRotation;
import io.spg99.control.cluster.KeyRotation.CaStep;
import io.spg99.control.cluster.KeyRotation.Status;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.CallerRights;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Rotates the master key and the CA. A request that is answered with 202 continues when it is sent again. */
public record RotationRoutes(Optional<KeyRotation> rotation) {

    private static final List<String> STEPS =
            Stream.of(CaStep.values()).map(CaStep::word).toList();

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/rotation", this::status).accountWide(),
                Route.post("/v2/rotation/master-key", this::masterKey)
                        .forAdmins()
                        .forLimitedKeys()
                        .body(List.of("replaces")),
                Route.post("/v2/rotation/ca", this::ca)
                        .forAdmins()
                        .forLimitedKeys()
                        .body(List.of("step")));
    }

    private CompletionStage<HttpResponse> status(ApiRequest request) {
        return rotation(request).status().thenApply(status -> Responses.ok(status));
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
                        .orElseThrow(
                                () -> ApiError.field("step", "is missing: give one of " + String.join(", ", STEPS)))));
    }

    private static Optional<CaStep> step(String word) {
        return Stream.of(CaStep.values())
                .filter(step -> step.word().equals(word))
                .findFirst();
    }

    private KeyRotation rotation(ApiRequest request) {
        CallerRights.requireGlobal(
                request.asCaller(), "only a global API key can rotate the platform's keys: use one with scope global");
        return rotation.orElseThrow(() -> ApiError.conflict("this API runs without a node, so it has no keys"));
    }

    private static CompletionStage<HttpResponse> answer(CompletionStage<Status> rotating) {
        return rotating.thenApply(status ->
                Responses.json(status.waitingFor().isEmpty() ? StatusCodes.OK : StatusCodes.ACCEPTED, status));
    }
}
