package io.spg99.control.audit;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.record.AuditEntry.Field;
import io.spg99.catalog.record.LogRows;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.log.ShownText;
import io.spg99.compute.statement.InterruptedSession;
import io.spg99.control.http.ApiRequest;
import io.spg99.gateway.client.ConnectedClient;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says in a database's log who has ended which session through the API, and describes that session in the request's
 * entry of the audit log. PostgreSQL's own line names nobody, and an idle client has no backend that could write one.
 */
public record EndedSessions(LogRows logs) {

    /** @param session empty if a node of release 0.6.0 has passed the answer on */
    public void ofStatement(ApiRequest request, String databaseId, int process, Optional<InterruptedSession> session) {
        record(
                request,
                databaseId,
                new Field("process", Optional.of(Integer.toString(process))),
                new Field("role", session.map(InterruptedSession::user)),
                new Field("application", session.map(InterruptedSession::application)));
    }

    /** @param client empty if its Gateway has not described it */
    public void ofClient(ApiRequest request, String databaseId, Optional<ConnectedClient> client) {
        record(
                request,
                databaseId,
                new Field("process", client.flatMap(ConnectedClient::process).map(Object::toString)),
                new Field("role", client.map(ended -> ended.origin().role())),
                new Field("login", client.flatMap(ConnectedClient::loginId)),
                new Field("application", client.map(ended -> ended.origin().applicationName())),
                new Field("address", client.map(ended -> ended.origin().address())));
    }

    private void record(ApiRequest request, String databaseId, Field... session) {
        List<Field> known = Stream.of(session)
                .filter(field -> !field.value().orElse("").isEmpty())
                .map(field -> new Field(field.name(), field.value().map(AuditFields::clean)))
                .toList();
        AuditedRequest.describe(request.http(), known);
        String message = known.stream()
                .map(field -> " " + field.name() + "=" + field.value().orElseThrow())
                .collect(Collectors.joining("", "a session was ended by " + holder(request.key()) + ":", ""));
        logs.add(
                databaseId,
                List.of(new LogLine(ClusterClock.now(), "LOG", LogLine.SESSION_ENDED, 0, ShownText.harmless(message))));
    }

    private static String holder(ApiKey key) {
        return key.signIn()
                .map(ApiKey.SignIn::person)
                .orElseGet(() -> "the API key \"%s\" (%s)".formatted(AuditFields.clean(key.name()), key.id()));
    }
}
