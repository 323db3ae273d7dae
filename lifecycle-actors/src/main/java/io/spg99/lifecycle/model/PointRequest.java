package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.spg99.settings.PointSchedule;
import java.time.Instant;
import java.util.Optional;

/** What a user asks of a database's restore points. An empty {@code expiresAt} keeps a point until it is deleted. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
    @JsonSubTypes.Type(value = PointRequest.Create.class, name = "create"),
    @JsonSubTypes.Type(value = PointRequest.Show.class, name = "show"),
    @JsonSubTypes.Type(value = PointRequest.NotKeptBy.class, name = "not-kept-by"),
    @JsonSubTypes.Type(value = PointRequest.SetExpiry.class, name = "set-expiry"),
    @JsonSubTypes.Type(value = PointRequest.Delete.class, name = "delete")
})
public sealed interface PointRequest {

    record Create(String name, LocatedMoment from, Optional<Instant> expiresAt) implements PointRequest {}

    /** @param name empty for all points, the newest first */
    record Show(Optional<String> name) implements PointRequest {}

    /** Lists the points that this schedule would delete, the newest first. */
    record NotKeptBy(PointSchedule schedule) implements PointRequest {}

    record SetExpiry(String name, Optional<Instant> expiresAt) implements PointRequest {}

    record Delete(String name) implements PointRequest {}
}
