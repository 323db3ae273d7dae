package io.spg99.lifecycle.database.scaling;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.autoscale.Autoscaler;
import io.spg99.lifecycle.autoscale.ProfileCapacity;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent.ProfileChosen;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.usage.DatabaseMeter;
import io.spg99.lifecycle.model.Profile;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Optional;

/**
 * Meters the load that a database's writer reports, and chooses another profile when the {@link Autoscaler} finds a
 * better one.
 */
public final class Autoscaling {

    private final DatabaseContext actor;
    private final Computes computes;
    private final StorageProgress storage;
    private final Handoff handoff;
    private final DatabaseMeter meter;
    private final LoadWatch loadWatch;

    /** The number of clients that wait for a server connection, as the pools last reported it. */
    private int waitingClients;

    /** The autoscaler's explanation of its last decision. */
    private Optional<String> lastDecision = Optional.empty();

    public Autoscaling(
            DatabaseContext actor, Computes computes, StorageProgress storage, Handoff handoff, DatabaseMeter meter) {
        this.actor = actor;
        this.computes = computes;
        this.storage = storage;
        this.handoff = handoff;
        this.meter = meter;
        this.loadWatch = new LoadWatch(actor.services().autoscaler().downAfter());
    }

    public void onQueue(int clients) {
        waitingClients = clients;
    }

    public void onLogged(GenerationEvent.Logged logged) {
        loadWatch.add(logged);
    }

    /** Records the load. The autoscaler decides at every report, except during a handoff that has room to proceed. */
    public DatabaseStep.Go onLoad(Existing database, GenerationEvent.Load load) {
        meterLoad(database, load);
        loadWatch
                .add(load, waitingClients, actor.now())
                .ifPresent(sample -> actor.log().debug("load: generation={} {}", load.generation(), sample));
        boolean steady = database.scaleState() == ScaleState.STEADY;
        if (database.lifecycle() != Lifecycle.READY || !(steady || handoff.lacksRoom())) {
            return DatabaseStep.NOTHING;
        }
        Autoscaler.Decision decision = Autoscaler.decide(
                actor.services().autoscaler(),
                database.spec().tunables(),
                this::capacity,
                database.chosenProfile(),
                loadWatch.samples(),
                actor.now(),
                cacheCanGrow(database));
        lastDecision = Optional.of(decision.explanation());
        // Growth that waits for memory is withdrawn when the load has gone, but it is not raised further.
        return decision.profile()
                .filter(profile -> steady || profile.compareTo(database.chosenProfile()) < 0)
                .flatMap(profile -> largestPossible(database, profile))
                .map(profile -> choose(profile, decision.explanation()))
                .orElse(DatabaseStep.NOTHING);
    }

    /** Returns empty if no node can hold a larger server than the database has. */
    private Optional<Profile> largestPossible(Existing database, Profile wanted) {
        return EnumSet.range(Profile.L1, wanted).stream()
                .filter(profile -> !computes.wouldOutgrowAllNodes(database, profile))
                .max(Comparator.naturalOrder())
                .filter(profile -> profile != database.chosenProfile());
    }

    /** Persists the profile of the next writer. A handoff then replaces a writer that has another one. */
    private DatabaseStep.Go choose(Profile profile, String reason) {
        handoff.clearFailures();
        return DatabaseStep.go(
                profile + " chosen: " + reason,
                state -> actor.tellSelf(Proceed.INSTANCE),
                new ProfileChosen(profile, reason, actor.now()));
    }

    public Optional<String> lastDecision() {
        return lastDecision;
    }

    public void meterLoad(Existing database, GenerationEvent.Load load) {
        boolean statisticsDue = meter.load(
                load,
                actor.services().profiles().apply(database.runningProfile()),
                waitingClients,
                storage.storedBytes(database),
                actor.now());
        actor.loads().add(load, actor.nodeOf(load.generation()), actor.now());
        storage.onLoad(database, load);
        if (load.wantsSnapshot()) {
            storage.requireSnapshot(database);
        }
        if (statisticsDue) {
            computes.tellWriter(GenerationCommand.Measure.INSTANCE);
        }
    }

    /** At {@code max_profile} the answer is yes, so that the decision names the cache and that limit. */
    private boolean cacheCanGrow(Existing database) {
        Profile largest = database.spec().tunables().maxProfile();
        var profiles = actor.services().profiles();
        return largest == database.chosenProfile()
                || profiles.apply(largest).cacheLimitMb()
                        > profiles.apply(database.chosenProfile()).cacheLimitMb();
    }

    private ProfileCapacity capacity(Profile profile) {
        var limits = actor.services().profiles().apply(profile);
        return new ProfileCapacity(limits.cpus(), limits.memoryMb() - limits.sharedBuffersMb());
    }
}
