package io.spg99.control.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import io.spg99.control.group.GroupWatch;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Port: the health of this node's roles and of the cluster. It is asked at each request and must not block. */
@FunctionalInterface
public interface Health {

    SortedMap<String, RoleHealth> roles();

    /** What is wrong, as far as this node knows. */
    default List<Problem> problems() {
        return List.of();
    }

    default ClusterFigures figures() {
        return ClusterFigures.NONE;
    }

    default GroupWatch groups() {
        return GroupWatch.NONE;
    }

    /**
     * @param live   false if only a restart of the node can help
     * @param ready  it does its work now
     * @param detail one short sentence, shown to anybody: nothing secret
     */
    record RoleHealth(boolean live, boolean ready, String detail) {}

    /**
     * A fault that needs an operator's attention. Anybody can read it, so it has no secret and no tenant's name.
     *
     * @param node  the name of the node concerned; null if that is not known
     * @param fix   what to do
     * @param since when the answering node first noticed it
     * @param cause a word for what is wrong with an awake database; null for other problems
     */
    record Problem(
            Kind kind,
            @Nullable String node,
            String message,
            String fix,
            Instant since,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            String cause) {}

    enum Kind {
        MEMBER,
        SAFEKEEPER,
        PAGESERVER,
        OBJECT_STORAGE,
        DISK,
        CERTIFICATE,
        NODE_FILE,
        DAMAGE,
        POSTGRES_BUILD,
        ZONE,
        IMPORT,
        DRAIN,
        BACKUP_COPY,
        GRANT,
        CLUSTER_FULL,
        CLUSTER_NEARLY_FULL,
        NO_ROOM_FOR_FAILOVER,
        CPU_SHORTAGE,
        CLOCK,
        CATALOG,
        SHARD_COORDINATOR,
        DATABASE,
        OPERATION,
        MESSAGE,
        ACTOR,
        BUCKET_KEY;

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    enum Status {
        READY,
        /** The node does its work, but there are problems. */
        DEGRADED,
        /** At least one role of the node is not ready. */
        UNAVAILABLE;

        public static Status of(Map<String, RoleHealth> roles, List<Problem> problems) {
            if (!roles.values().stream().allMatch(role -> role.live() && role.ready())) {
                return UNAVAILABLE;
            }
            return problems.isEmpty() ? READY : DEGRADED;
        }

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
