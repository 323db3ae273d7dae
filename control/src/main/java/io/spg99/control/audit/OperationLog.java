package io.spg99.control.audit;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.record.AuditRows.Names;
import io.spg99.catalog.record.EventRows;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Route;
import io.spg99.control.openapi.OperationIds;
import io.spg99.control.operation.AppliedChange.Begun;
import io.spg99.lifecycle.view.Operation;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes an event for each accepted request, which says who asked for what. No request waits for that write. */
public record OperationLog(EventRows events, OperationIds names) {

    private static final Logger LOG = LoggerFactory.getLogger(OperationLog.class);

    /** The field in which an answer names the operation that its request has begun. */
    public static final String ID_FIELD = "operation_id";

    /** The attribute of a response that says what a branch or a restore was made from. */
    public static final AttributeKey<Operation.From> FROM = AttributeKey.create("source", Operation.From.class);

    /** The attribute of a response to a request that is not recorded, because it is frequent or changes nothing. */
    public static final AttributeKey<Boolean> ROUTINE = AttributeKey.create("routine", Boolean.class);

    /** The attribute of a response to a request that has begun a long operation. */
    public static final AttributeKey<Begun> BEGUN = AttributeKey.create("operation", Begun.class);

    /** Returns the response, marked so that the request's event names the operation that it has begun. */
    public static HttpResponse withBegun(HttpResponse response, Optional<String> operationId) {
        return operationId
                .map(id -> response.addAttribute(BEGUN, new Begun(id, List.of())))
                .orElse(response);
    }

    public void accepted(Route route, ApiRequest request, HttpResponse response) {
        String name = names.of(route).orElse(null);
        if (route.method().equals(HttpMethods.GET)
                || name == null
                || response.getAttribute(ROUTINE).isPresent()
                || request.caller().isEmpty()
                || response.status().intValue() >= 400) {
            return;
        }
        Optional<String> sent = request.body().shown("name");
        boolean aboutTenant = route.pattern().equals("/v2/tenants");
        Names found = AuditedRequest.names(request.http());
        add(new Operation(
                ClusterClock.now(),
                Operation.KIND,
                name,
                aboutTenant
                        ? sent
                        : found.tenant()
                                .or(() -> Optional.ofNullable(request.path().get("tenant"))),
                aboutTenant
                        ? Optional.empty()
                        : found.database()
                                .or(() -> Optional.ofNullable(request.path().get("database")))
                                .or(() -> Optional.ofNullable(request.path().get("key")))
                                .or(() -> Optional.ofNullable(request.path().get("node")))
                                .or(() -> Optional.ofNullable(request.path().get("group")))
                                .or(() -> Optional.ofNullable(request.path().get("timeline")))
                                .or(() -> Optional.ofNullable(request.path().get("grant")))
                                .or(() -> Optional.ofNullable(request.path().get("person"))
                                        .map(ApiRequest::decode))
                                .or(() -> sent),
                request.key()
                        .signIn()
                        .map(ApiKey.SignIn::person)
                        .orElse(request.key().name()),
                request.fromConsole() ? "console" : "api",
                AuditedRequest.changes(request.http()),
                response.getAttribute(FROM),
                response.getAttribute(BEGUN).map(Begun::id),
                response.getAttribute(BEGUN).map(Begun::losses).orElse(List.of()),
                AuditedRequest.renamedId(request.http())));
    }

    void add(Operation operation) {
        events.add(operation).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "cannot record an operation in the event log: operation={} reason={}",
                        operation.operation(),
                        failure.toString());
            }
        });
    }
}
