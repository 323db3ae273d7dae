package io.spg99.operations.health;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.spg99.control.cluster.ClusterFigures;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.Health;
import io.spg99.control.cluster.Health.Problem;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Holds the latest result of a control node's {@link HealthCollector}, for the API and as metrics. */
public final class ClusterHealth {

    /** Each state has a series even if no node is in it, so that an alert rule can compare it with 0. */
    private static final List<String> STATES =
            List.of("joining", "up", "draining", "drained", "leaving", "stopped", "unreachable", "down");

    /** A start that takes longer is waiting for something, and the problems then say for what. */
    static final Duration START_LIMIT = Duration.ofMinutes(1);

    /** Health names at most this many grants. Further ones appear when the first ones are fixed. */
    private static final int MOST_GRANTS = 20;

    private static final Fault NO_CATALOG = new Fault(
            Health.Kind.CATALOG,
            null,
            "",
            "the catalog does not answer or cannot commit, so wakes and API requests wait or fail",
            "unless it is only moving, check that a compute node and two Safekeepers run, or the external catalog");

    private final LabelledGauges problemGauges;
    private final LabelledGauges nodeGauges;
    private final KnownDamage damage;
    private final BackupCopyAge backupCopy;

    private volatile List<Fault> imports = List.of();
    private volatile List<Fault> grants = List.of();
    private volatile List<Fault> stalls = List.of();
    private volatile List<String> savedBucketKeys = List.of();
    private volatile boolean catalogIsAway;
    private volatile Set<String> usedBuilds = Set.of();
    private volatile Instant startingUntil = Instant.MIN;
    private volatile List<Problem> problems = List.of();
    private volatile ClusterFigures figures = ClusterFigures.NONE;

    /** @param backupCopyAge a copy of the bucket that is older is a problem */
    public ClusterHealth(MeterRegistry meters, Duration backupCopyAge) {
        backupCopy = new BackupCopyAge(meters, backupCopyAge);
        damage = new KnownDamage(meters);
        problemGauges = new LabelledGauges(MultiGauge.builder("spg99.health.problems")
                .description("1 while this node has a problem of this kind")
                .register(meters));
        nodeGauges = new LabelledGauges(MultiGauge.builder("spg99.cluster.nodes")
                .description("The nodes in this state")
                .register(meters));
    }

    BackupCopyAge backupCopy() {
        return backupCopy;
    }

    public KnownDamage damage() {
        return damage;
    }

    /** @param databaseIds those whose import has stopped following its source */
    public void onStalledImports(List<String> databaseIds) {
        imports = databaseIds.stream()
                .map(id -> new Fault(
                        Health.Kind.IMPORT,
                        null,
                        id,
                        "database %s has stopped following the source of its import, whose disk fills with WAL"
                                .formatted(id),
                        "'spg99 db list' shows its import as stalled, and 'spg99 db show' says what to do"))
                .toList();
    }

    /** @param names those of the grants that name no owner */
    public void onWideGrants(List<String> names) {
        grants = names.stream()
                .limit(MOST_GRANTS)
                .map(name -> new Fault(
                        Health.Kind.GRANT,
                        null,
                        name,
                        "grant %s admits nobody, and its keys are revoked, because none of its claims names an owner"
                                .formatted(name),
                        "add such a claim with 'spg99 grant set %s --claim NAME=VALUE', or delete the grant;"
                                        .formatted(name)
                                + " see \"Claims that name an owner\" in docs/reference/sign-in.md"))
                .toList();
    }

    List<Fault> grantFaults() {
        return grants;
    }

    public void onStalls(List<Fault> found) {
        stalls = List.copyOf(found);
    }

    public void onCatalogPinged(boolean answered) {
        catalogIsAway = !answered;
    }

    /** @param builds the PostgreSQL builds that the databases run on */
    public void onUsedBuilds(Set<String> builds) {
        usedBuilds = Set.copyOf(builds);
    }

    Set<String> usedBuilds() {
        return usedBuilds;
    }

    /**
     * Records the start. Until {@link #onStarted}, nothing is reported as missing, because the node may not have
     * started its own roles or found the others.
     */
    public void onStarting(Instant now) {
        startingUntil = now.plus(START_LIMIT);
    }

    public void onStarted() {
        startingUntil = Instant.MIN;
    }

    boolean isStarting(Instant now) {
        return now.isBefore(startingUntil);
    }

    void onSavedBucketKeys(List<String> fingerprints) {
        savedBucketKeys = fingerprints;
    }

    /** Returns the fingerprints of the bucket keys that any member reports as saved. */
    public List<String> savedBucketKeys() {
        return savedBucketKeys;
    }

    List<Fault> stallFaults() {
        return catalogIsAway ? List.of(NO_CATALOG) : stalls;
    }

    List<Fault> importFaults() {
        return imports;
    }

    public List<Problem> problems() {
        return problems;
    }

    public ClusterFigures figures() {
        return figures;
    }

    void publish(List<Problem> found, ClusterFigures measured, List<ClusterNode> nodes) {
        Map<Tags, Integer> kinds = new HashMap<>();
        found.forEach(problem ->
                kinds.put(Tags.of("kind", problem.kind().word(), "node", Objects.toString(problem.node(), "")), 1));
        problemGauges.set(kinds);
        Map<Tags, Integer> states = new HashMap<>();
        STATES.forEach(state -> states.put(Tags.of("state", state), 0));
        nodes.forEach(node -> states.merge(Tags.of("state", node.state()), 1, Integer::sum));
        nodeGauges.set(states);
        figures = measured;
        problems = found;
    }
}
