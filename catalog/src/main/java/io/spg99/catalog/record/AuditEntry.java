package io.spg99.catalog.record;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Person;
import io.spg99.lifecycle.view.Operation;
import io.spg99.lifecycle.view.StateChange;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Optional;

/**
 * Holds what the audit log records about one request. It has no time, so that equal requests have equal entries.
 *
 * @param readers the narrowest scope of a key that may read it
 * @param anonymous whether the caller showed no valid key, token or secret
 * @param tenantId empty if the request itself made the tenant, or named it in its body
 * @param tenant its name; it may be its id if {@code tenantId} is empty
 * @param databases the names of the databases that the request has deleted with its object, for searches
 */
public record AuditEntry(
        KeyScope readers,
        boolean anonymous,
        Optional<String> tenantId,
        Optional<String> tenant,
        Body body,
        List<String> databases) {

    public static final String OK = "ok";
    public static final String REFUSED = "refused";
    public static final String FAILED = "failed";

    public AuditEntry {
        databases = List.copyOf(databases);
    }

    /** The fields that are stored as JSON. {@code AuditEntry} in {@code openapi.json} describes them. */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    public record Body(
            Optional<String> keyId,
            Optional<String> keyName,
            String client,
            Optional<String> address,
            Optional<String> forwardedFor,
            String action,
            Optional<String> database,
            Optional<String> target,
            List<Field> fields,
            List<Operation.Change> changes,
            String result,
            int status,
            Optional<String> error,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> person,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> issuer,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> subject,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> run) {

        public Body {
            fields = List.copyOf(fields);
            changes = List.copyOf(changes);
        }

        /** Returns the same entry with the person who has sent the request. */
        public Body by(Optional<Person> who) {
            return new Body(
                    keyId,
                    keyName,
                    client,
                    address,
                    forwardedFor,
                    action,
                    database,
                    target,
                    fields,
                    changes,
                    result,
                    status,
                    error,
                    who.map(Person::name),
                    who.map(Person::issuer),
                    who.map(Person::subject),
                    who.flatMap(Person::run));
        }
    }

    /** @param value empty if it is not recorded */
    public record Field(String name, Optional<String> value) {}

    static AuditEntry ofExpiry(StateChange deletion) {
        Optional<String> none = Optional.empty();
        return new AuditEntry(
                KeyScope.TENANT,
                false,
                none,
                Optional.of(deletion.tenant()),
                new Body(
                        none,
                        none,
                        "platform",
                        none,
                        none,
                        "expireDatabase",
                        Optional.of(deletion.name()),
                        none,
                        List.of(new Field("id", Optional.of(deletion.databaseId()))),
                        List.of(),
                        OK,
                        HttpURLConnection.HTTP_OK,
                        none,
                        none,
                        none,
                        none,
                        none),
                List.of());
    }

    /** Returns the entry without the parts that a caller can vary at will, so that many requests share it. */
    public AuditEntry withoutDetails() {
        Optional<String> none = Optional.empty();
        return new AuditEntry(
                readers == KeyScope.TENANT ? KeyScope.GLOBAL : readers,
                anonymous,
                none,
                none,
                new Body(
                        body.keyId(),
                        body.keyName(),
                        body.client(),
                        none,
                        none,
                        body.action(),
                        none,
                        none,
                        List.of(),
                        List.of(),
                        body.result(),
                        body.status(),
                        body.error(),
                        anonymous ? none : body.person(),
                        anonymous ? none : body.issuer(),
                        anonymous ? none : body.subject(),
                        anonymous ? none : body.run()),
                List.of());
    }
}
