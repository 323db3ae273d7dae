package io.spg99.lifecycle.database.usage;

import io.spg99.compute.spec.GenerationSpec;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the Gateways that keep failing to connect to a writer that runs. After each failure, a Gateway sends {@link
 * LeaseCommand.Unanswered} and acquires its lease again. While the writer's node is silent too, or its probe
 * hangs, a failover may come, so the clients go on waiting.
 */
final class GatewayReach {

    /** A Gateway cannot reach the writer after this many failures, which have lasted for {@link #LASTING}. */
    private static final int LEAST_FAILURES = 3;

    private static final Duration LASTING = Duration.ofSeconds(5);

    /** Failures within this time count as one, and an Acquire within it follows from that failure. */
    private static final Duration ATTEMPT = Duration.ofSeconds(1);

    /** The writer runs if its node has reported its load within this time. */
    private static final Duration REPORT_LASTS = Duration.ofSeconds(3);

    /** No Gateway reports a success. This exceeds the default time limit of its login. */
    private static final Duration FORGET_AFTER = Duration.ofSeconds(20);

    private static final int MOST_GATEWAYS = 64;
    private static final int MOST_NAMED = 3;

    /** The failures of one Gateway. */
    private static final class Failures {
        private final Instant first;
        private Instant lastCounted;
        private Instant last;
        private int count = 1;

        /** The Gateway's host; present once it counts as cut off. */
        private Optional<String> host = Optional.empty();

        Failures(Instant now) {
            first = now;
            lastCounted = now;
            last = now;
        }
    }

    private final DatabaseContext actor;
    private final Map<String, Failures> gateways = new HashMap<>();

    /** The writer that these failures concern. */
    private int generation;

    private Instant writerReportedAt = Instant.MIN;

    GatewayReach(DatabaseContext actor) {
        this.actor = actor;
    }

    void onWriterReported(Existing database) {
        update(database);
        writerReportedAt = actor.now();
    }

    void onUnanswered(Existing database, String gateway) {
        update(database);
        Instant now = actor.now();
        Failures failures = gateways.get(gateway);
        if (failures == null) {
            if (gateways.size() < MOST_GATEWAYS) {
                gateways.put(gateway, new Failures(now));
            }
            return;
        }
        failures.last = now;
        if (!now.isBefore(failures.lastCounted.plus(ATTEMPT))) {
            failures.lastCounted = now;
            failures.count++;
        }
    }

    /** Returns whether this request follows a failure of its Gateway. */
    boolean followsFailure(LeaseCommand.Acquire acquire) {
        Failures failures = gateways.get(acquire.gateway());
        return failures != null && actor.now().isBefore(failures.last.plus(ATTEMPT));
    }

    /** Returns the answer for a Gateway that cannot reach the writer. Its next client makes it try again. */
    Optional<LeaseEvent.Refused> judge(Existing database, LeaseCommand.Acquire acquire) {
        update(database);
        Failures failures = gateways.get(acquire.gateway());
        if (failures == null
                || !followsFailure(acquire)
                || actor.problems().sentence(Cause.COMMITS_WAIT).isPresent()
                || failures.count < LEAST_FAILURES
                || failures.last.isBefore(failures.first.plus(LASTING))
                || writerReportedAt.isBefore(actor.now().minus(REPORT_LASTS))) {
            return Optional.empty();
        }
        failures.host = Optional.of(acquire.replyTo()
                .path()
                .address()
                .getHost()
                .orElse(actor.services().workerId()));
        update(database);
        // The platform's own connections must go on waiting.
        return isSystem()
                ? Optional.empty()
                : Optional.of(new LeaseEvent.Refused(
                        "57P03",
                        "this Gateway cannot connect to the server of database \"%s\""
                                .formatted(database.spec().name()),
                        "The server is running. Use another Gateway, or retry in a few seconds."));
    }

    private boolean isSystem() {
        return actor.id().equals(GenerationSpec.SYSTEM_DATABASE_ID);
    }

    private void update(Existing database) {
        // A writer that stops refuses logins too.
        boolean serves = database.lifecycle() == Lifecycle.READY
                && !database.scaleState().shown().frozen();
        if (!serves || generation != database.generation()) {
            generation = database.generation();
            gateways.clear();
        }
        gateways.values().removeIf(failures -> !actor.now().isBefore(failures.last.plus(FORGET_AFTER)));
        List<String> hosts = gateways.values().stream()
                .flatMap(failures -> failures.host.stream())
                .distinct()
                .sorted()
                .toList();
        actor.problems()
                .set(Cause.WRITER_UNREACHABLE, hosts.isEmpty() ? Optional.empty() : Optional.of(describe(hosts)));
    }

    private String describe(List<String> hosts) {
        String who = (isSystem() ? "node" : "Gateway") + (hosts.size() > 1 ? "s" : "");
        String named = String.join(", ", hosts.subList(0, Math.min(hosts.size(), MOST_NAMED)));
        String more = hosts.size() > MOST_NAMED ? " and %d more".formatted(hosts.size() - MOST_NAMED) : "";
        String writer = actor.services()
                .relocation()
                .nodeOf(actor.id(), generation)
                .orElse(actor.services().workerId());
        return "the %s at %s%s cannot connect to the writer on %s".formatted(who, named, more, writer);
    }
}
