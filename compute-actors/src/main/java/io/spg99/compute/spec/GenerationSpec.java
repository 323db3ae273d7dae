package io.spg99.compute.spec;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * What a compute needs to prepare one generation; {@link Recovery} is the rest.
 *
 * @param databaseId for logs and directory names
 * @param databaseName the user database's name
 * @param roleName the tenant's {@code pg_user}; owns the database, is no superuser
 * @param image key of the base image, as given by {@code BaseImages}
 * @param generation number of the new generation: the TLI PostgreSQL must come up on
 * @param configured version of the managed configuration that is part of this history; 0 for none
 * @param profile its size, fixed for its life
 * @param writer for a candidate, the running generation whose WAL it follows until it is told to take over
 * @param failures the database's failed starts since it was last ready; for a candidate, the failed candidates of this
 *     writer
 * @param wantedSince when its first client began to wait, if that is known; a tenant's generations start in this order
 * @param previous no snapshot has WAL of a generation between this number and {@code generation}, though those may have
 *     written; a lower value than 1 means that this is not known
 * @param tenant the name of the database's tenant, because tenants take turns
 * @param logical whether the server has logical replication
 * @param limits the limits with which the server starts
 * @param locale the text of a {@code ServerLocale}
 * @param libraries the sorted names of the database's {@code preload_libraries}
 * @param standby whether the candidate is the database's standby, which follows for as long as the writer runs
 * @param isolated whether the database's {@code outgoing_connections} is off
 */
public record GenerationSpec(
        String databaseId,
        String databaseName,
        String roleName,
        String image,
        TimelineBase base,
        int generation,
        int configured,
        ServerProfile profile,
        OptionalInt writer,
        int failures,
        Optional<Instant> wantedSince,
        int previous,
        String tenant,
        boolean logical,
        WriteLimits limits,
        Optional<String> locale,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> libraries,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean standby,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isolated) {

    /** A replica appends this to the ID of its database, which has no hyphen. */
    private static final Pattern REPLICA_SUFFIX = Pattern.compile("-r[0-9a-z]+$");

    /** The version of the managed configuration, which the agent establishes in each server. */
    public static final int CONFIGURATION_VERSION = 9;

    /** The managed configuration without passwords for other servers has a version that is higher by this much. */
    private static final int ISOLATED_VERSIONS = 500;

    /** The version of release 0.6.0. A later writer reports a higher one, also if its configuration is incomplete. */
    private static final int LAST_WITHOUT_ISOLATION = 7;

    /** The managed configuration with logical replication is another one, whose version is higher by this much. */
    private static final int LOGICAL_VERSIONS = 1000;

    /** The version also has a digest of the preloaded libraries, as a multiple of this. */
    private static final int LIBRARY_VERSIONS = 2 * LOGICAL_VERSIONS;

    /** As {@code wantedSince}, this marks the replacement of a lost writer, and puts it first in every queue. */
    public static final Instant FIRST = Instant.EPOCH;

    /** As {@code wantedSince}, this marks a background wake: one for scheduled jobs or for {@code spg99 each}. */
    public static final Instant FOR_JOBS = Instant.parse("9999-01-01T00:00:00Z");

    /** The ID of the platform's own database. */
    public static final String SYSTEM_DATABASE_ID = "system";

    public GenerationSpec {
        previous = previous < 1 || previous >= generation ? generation - 1 : previous;
        libraries = List.copyOf(Objects.requireNonNullElse(libraries, List.of()));
    }

    /** Returns true if a writer that has reported this version of the managed configuration has logical replication. */
    public static boolean isLogical(int version) {
        return version % LIBRARY_VERSIONS > LOGICAL_VERSIONS;
    }

    /**
     * Whether such a writer must be replaced to get this isolation. A node of 0.6.0 cannot isolate, and may get the next
     * writer too, so its writer stays until the node is upgraded.
     */
    public static boolean hasOtherIsolation(int version, boolean isolated) {
        int rest = version % LOGICAL_VERSIONS;
        boolean cannotIsolate = rest > 0 && rest <= LAST_WITHOUT_ISOLATION;
        return !cannotIsolate && (rest > ISOLATED_VERSIONS) != isolated;
    }

    /** Returns true if such a writer has these libraries. A change with the same digest waits for the next start. */
    public static boolean hasLibraries(int version, List<String> libraries) {
        return version / LIBRARY_VERSIONS == digest(libraries);
    }

    private static int digest(List<String> libraries) {
        return libraries.isEmpty() ? 0 : 1 + Math.floorMod(libraries.hashCode(), 1_000_003);
    }

    public GenerationSpec withLibraries(List<String> names) {
        return with(names, isolated);
    }

    public GenerationSpec withIsolation(boolean isolation) {
        return with(libraries, isolation);
    }

    private GenerationSpec with(List<String> names, boolean isolation) {
        return new GenerationSpec(
                databaseId,
                databaseName,
                roleName,
                image,
                base,
                generation,
                configured,
                profile,
                writer,
                failures,
                wantedSince,
                previous,
                tenant,
                logical,
                limits,
                locale,
                names,
                standby,
                isolation);
    }

    /** The version of the managed configuration that this generation establishes. */
    public int wantedVersion() {
        return CONFIGURATION_VERSION
                + (isolated ? ISOLATED_VERSIONS : 0)
                + (logical ? LOGICAL_VERSIONS : 0)
                + digest(libraries) * LIBRARY_VERSIONS;
    }

    /** Returns true if an earlier writer of this timeline has reported a version below this one. */
    public boolean wasConfiguredBefore(int version) {
        return configured > 0 && configured % ISOLATED_VERSIONS < version;
    }

    /** Returns true for a candidate. */
    public boolean prepareOnly() {
        return writer.isPresent();
    }

    public boolean wakesForJobs() {
        return wantedSince.filter(FOR_JOBS::equals).isPresent();
    }

    public Urgency urgency() {
        if (prepareOnly()) {
            return standby ? Urgency.STANDBY : Urgency.GROWTH;
        }
        return wantedSince.filter(FIRST::equals).isPresent() ? Urgency.LOST_WRITER : Urgency.WAKE;
    }

    /** Returns the ID of the database to which a server belongs, whether or not it is a replica. */
    public static String databaseOf(GenerationSpec server) {
        return REPLICA_SUFFIX.matcher(server.databaseId()).replaceFirst("");
    }
}
