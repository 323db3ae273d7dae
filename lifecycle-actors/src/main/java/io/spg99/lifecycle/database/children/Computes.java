package io.spg99.lifecycle.database.children;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.placement.Relocation;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.FromGeneration;
import io.spg99.lifecycle.database.InternalMessage.GenerationTerminated;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.SnapshotWait;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.setting.IcuLocale;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/**
 * The generation children of a Database actor: the writer, and the candidate that can replace it: that of a handoff,
 * or else the database's standby. A command for a child that does not exist is dropped.
 */
public final class Computes {

    /** @param libraries those that it was started with; empty if an earlier incarnation has started it */
    private record Child(int generation, ActorRef<GenerationCommand> ref, Optional<List<String>> libraries) {}

    private enum Role {
        WRITER,
        CANDIDATE,
        STANDBY
    }

    private final DatabaseContext actor;
    private final ChildSpawner spawner;
    private final ActorRef<GenerationEvent> events;

    /** The generation that is starting, serving or stopping. */
    private Optional<Child> writer = Optional.empty();

    private Optional<Child> candidate = Optional.empty();

    /** When the writer became ready. */
    private Optional<Instant> readySince = Optional.empty();

    /** Why a writer that was ready is being killed. */
    private Optional<String> killReason = Optional.empty();

    public Computes(DatabaseContext actor, ChildSpawner spawner) {
        this.actor = actor;
        this.spawner = spawner;
        this.events = actor.context().messageAdapter(GenerationEvent.class, FromGeneration::new);
    }

    // ---- the writer ---------------------------------------------------------------------------------------------

    /** @param wantedSince since when a client has been waiting for the writer */
    public void spawnWriterIfAbsent(Existing database, int generation, Optional<Instant> wantedSince) {
        if (writer.isEmpty()) {
            writer = Optional.of(spawn(database, generation, Role.WRITER, database.failures(), wantedSince));
            killReason = Optional.empty();
        }
    }

    /** Describes the running writer for the replicas that follow it. */
    public GenerationSpec describeWriter(Existing database) {
        DatabaseSpec spec = database.spec();
        return new GenerationSpec(
                        actor.id(),
                        spec.name(),
                        spec.roleName(),
                        database.made().image(),
                        database.made().timeline(),
                        database.generation(),
                        database.configured(),
                        actor.services().profiles().apply(database.runningProfile()),
                        OptionalInt.empty(),
                        0,
                        Optional.empty(),
                        0,
                        spec.tenant(),
                        false,
                        WriteLimits.NONE,
                        Optional.empty(),
                        List.of(),
                        false,
                        false)
                .withLibraries(writer.flatMap(Child::libraries).orElseGet(spec.tunables()::libraries))
                .withIsolation(!OutgoingConnections.areAllowed(spec));
    }

    public boolean hasWriter() {
        return writer.isPresent();
    }

    public boolean isWriter(int generation) {
        return is(writer, generation);
    }

    /** Returns the writer's actor, for a callback on another thread. */
    public Optional<ActorRef<GenerationCommand>> writerRef() {
        return writer.map(Child::ref);
    }

    public Optional<ActorRef<GenerationCommand>> candidateRef() {
        return candidate.map(Child::ref);
    }

    /** Returns the actor of the writer or the candidate that has this number. */
    public Optional<ActorRef<GenerationCommand>> ref(int generation) {
        return isWriter(generation) ? writerRef() : candidateRef().filter(any -> isCandidate(generation));
    }

    public void tellWriter(GenerationCommand command) {
        writer.ifPresent(child -> child.ref().tell(command));
    }

    /** Kills the writer. It remains the writer until it has ended. */
    public void killWriter() {
        writer.ifPresent(child -> {
            child.ref().tell(GenerationCommand.Kill.INSTANCE);
            actor.timers().start(DatabaseTimer.KILL_DEADLINE, actor.timings().killDeadline());
        });
    }

    /** Kills a writer that was ready, and keeps the reason for the event that records its end. */
    public void killReadyWriter(String reason) {
        actor.log().warn("writer killed: {}", reason);
        killReason = Optional.of(reason);
        killWriter();
    }

    /**
     * Kills a writer that was ready, and treats it as ended at once, because a process on a frozen disk cannot be
     * killed.
     */
    public void abandonReadyWriter(String reason) {
        killReadyWriter(reason);
        writer.ifPresent(child -> redeliver(new GenerationEvent.Ended(child.generation(), false, reason)));
    }

    public Optional<String> killReason() {
        return killReason;
    }

    /** Stops the actor of a writer that was killed and has not ended. */
    public void onKillDeadline() {
        writer.ifPresent(child -> actor.context().stop(child.ref()));
    }

    /** Kills the writer and forgets it. Its end need not be awaited, because its number is never used again. */
    public void abandonWriter() {
        tellWriter(GenerationCommand.Kill.INSTANCE);
        writer = Optional.empty();
    }

    public void onWriterEnded() {
        writer = Optional.empty();
    }

    public void markReady() {
        readySince = Optional.of(actor.now());
    }

    public void clearReady() {
        readySince = Optional.empty();
    }

    public boolean becameReadyWithin(Duration period) {
        return readySince
                .filter(since -> since.plus(period).isAfter(actor.now()))
                .isPresent();
    }

    /** Tells the writer, and also the candidate, which was spawned with the earlier limits. */
    public void setLimits(Limits limits) {
        GenerationCommand command = new GenerationCommand.SetLimits(writeLimits(limits));
        tellWriter(command);
        tellCandidate(command);
    }

    /** See {@code Relocation.claimRoomElsewhere}. The next server has the chosen profile. */
    public boolean claimRoomElsewhere(Existing database, int generation, long atLeast) {
        return actor.services()
                .relocation()
                .claimRoomElsewhere(
                        actor.id(),
                        generation,
                        database.made().image(),
                        actor.services().profiles().apply(database.chosenProfile()),
                        atLeast);
    }

    /** See {@code Relocation.claim}. */
    public boolean claimNode(Existing database, String node, long bytes) {
        Relocation.Destination destination = new Relocation.Destination(
                Optional.of(node).filter(name -> !name.equals(actor.services().workerId())),
                bytes,
                Boolean.parseBoolean(DatabaseSetting.STANDBY.valueIn(
                        database.spec().tunables().more())));
        return actor.services()
                .relocation()
                .claim(
                        destination,
                        actor.id(),
                        database.generation(),
                        database.made().image(),
                        actor.services().profiles().apply(database.chosenProfile()));
    }

    /**
     * A database must not grow beyond every node. The next wake gets the chosen profile too, and could never succeed.
     */
    public boolean wouldOutgrowAllNodes(Existing database, Profile profile) {
        return profile.compareTo(database.chosenProfile()) > 0
                && actor.services()
                        .relocation()
                        .fitsNoNode(actor.services().profiles().apply(profile));
    }

    /** Puts an event of a child into the actor's mailbox again. */
    public void redeliver(GenerationEvent event) {
        events.tell(event);
    }

    // ---- the candidate ------------------------------------------------------------------------------------------

    /**
     * Spawns the candidate of a handoff, in place of any standby. No client waits for it, because the writer still serves.
     *
     * @param failures the number of candidates that have failed before this one
     */
    public void spawnCandidate(Existing database, int generation, int failures) {
        abandonCandidate();
        candidate = Optional.of(spawn(database, generation, Role.CANDIDATE, failures, Optional.empty()));
    }

    /** Spawns a candidate with the writer's profile, which follows until the writer is lost. */
    public void spawnStandby(Existing database, int generation, int failures) {
        candidate = Optional.of(spawn(database, generation, Role.STANDBY, failures, Optional.empty()));
    }

    /** Takes over the candidate that the actor's previous incarnation left behind. Returns false if there is none. */
    public boolean adoptCandidate(int generation) {
        candidate = actor.services()
                .relocation()
                .adopt(actor.id(), generation, events)
                .map(behavior -> spawn(generation, behavior, Optional.empty()));
        return candidate.isPresent();
    }

    public boolean isCandidate(int generation) {
        return is(candidate, generation);
    }

    public void tellCandidate(GenerationCommand command) {
        candidate.ifPresent(child -> child.ref().tell(command));
    }

    /** Kills the candidate and forgets it, without waiting for its end. */
    public void abandonCandidate() {
        tellCandidate(GenerationCommand.Kill.INSTANCE);
        candidate = Optional.empty();
    }

    public void onCandidateEnded() {
        candidate = Optional.empty();
    }

    /** Makes the candidate the writer. */
    public void promoteCandidate() {
        writer = candidate;
        candidate = Optional.empty();
        killReason = Optional.empty();
        markReady();
    }

    private Child spawn(Existing database, int generation, Role role, int failures, Optional<Instant> wantedSince) {
        DatabaseSpec spec = database.spec();
        Base base = database.made();
        GenerationSpec start = new GenerationSpec(
                actor.id(),
                spec.name(),
                spec.roleName(),
                base.image(),
                base.timeline(),
                generation,
                database.configured(),
                actor.services()
                        .profiles()
                        .apply(role == Role.STANDBY ? database.runningProfile() : database.chosenProfile()),
                role == Role.WRITER ? OptionalInt.empty() : OptionalInt.of(database.generation()),
                failures,
                wantedSince,
                generationOfNewestSnapshot(database),
                spec.tenant(),
                spec.tunables().readers().logicalReplication(),
                writeLimits(spec.tunables().limits()),
                IcuLocale.of(spec),
                spec.tunables().libraries(),
                role == Role.STANDBY,
                !OutgoingConnections.areAllowed(spec));
        // Safekeepers and Pageservers know only the timeline. This line tells an operator whose it is.
        actor.log().info("generation={} starts on timeline={}", generation, spec.timelineId());
        return spawn(generation, actor.services().generation().apply(start, events), Optional.of(start.libraries()));
    }

    /** While all WAL after the newest snapshot waits, no Pageserver makes a newer one. So the start needs no listing. */
    private static int generationOfNewestSnapshot(Existing database) {
        Measures known = database.measures();
        boolean hasNoLaterWal = database.isAsleep()
                && known.archive()
                        .filter(archive -> archive.generation() == database.generation())
                        .isPresent();
        return known.waitOfArchive()
                .filter(wait -> hasNoLaterWal && wait.waits())
                .map(SnapshotWait::generation)
                .orElseGet(database::lastWriting);
    }

    private Child spawn(int generation, Behavior<GenerationCommand> behavior, Optional<List<String>> libraries) {
        return new Child(
                generation,
                spawner.spawn("generation-" + generation, behavior, dead -> new GenerationTerminated(generation)),
                libraries);
    }

    private static WriteLimits writeLimits(Limits limits) {
        return new WriteLimits(
                limits.maxStorageBytes().orElse(0L), limits.maxWalRate().orElse(0L));
    }

    private static boolean is(Optional<Child> child, int generation) {
        return child.filter(present -> present.generation() == generation).isPresent();
    }
}
