package io.spg99.compute.placement;

import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.placement.RoomHints.Fit;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.ServerProfile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node of each generation of this node's Database actors: this one, or another one with a
 * {@link GenerationHost}. A wake goes to the node that has kept its directory, if it fits there. Otherwise it stays here
 * if it fits, because that is fastest, and else goes where most memory is left. If it fails again and again, for example
 * because this node's disk is full, the other nodes have their turn. A wake avoids a node that is short of CPU time, if
 * another one has both that and free memory.
 *
 * <p>A candidate goes to a node that has memory for it. It prefers the node that was {@linkplain #claim claimed}, then
 * one that no earlier candidate of the same writer has failed on. It then prefers another node than the writer's, unless
 * that is short of CPU time, and then the one with the fewest generations of this node's actors.
 * A profile goes to a node that is smaller than itself only if no node is larger. Any thread may call this class.
 *
 * <p>A database's standby goes to the best {@link StandbySite} that has memory for it. If standbys fail there again and
 * again, the other nodes have their turn.
 *
 * <p>After a writer has hung on a node, the database's servers stay away from that node for a while.
 *
 * <p>Only nodes that have the timeline's PostgreSQL build are used. One that takes no generations, for example because
 * it is drained, is used only if the database could not run otherwise. Such a node's drain does not finish, and a
 * database begins no move while {@link #hasOpenNode} is false.
 */
public final class Placement
        implements BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>>, Relocation {

    /** A single failure may be chance, and a local retry is the fastest. */
    private static final int FAILURES_HERE = 2;

    private static final Duration AVOID_TIME = Duration.ofMinutes(10);

    /**
     * @param host empty for this node
     */
    private record Place(Optional<ActorRef<GenerationHost.Begin>> host) {
        static final Place HERE = new Place(Optional.empty());

        /** Returns the address of the node, unless it is this one. */
        Optional<Address> elsewhere() {
            return host.map(ref -> ref.path().address()).filter(Address::hasGlobalScope);
        }
    }

    private record Run(String databaseId, int generation) {}

    private record Departure(Place place, long nanos) {}

    private final BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> here;

    private final PeerNodes peers;
    private final KeepingNodes keeping;
    private final RoomHints hints;
    private final Predicate<GenerationSpec> alwaysFits;
    private final Function<Optional<Address>, Optional<String>> zones;

    /** The generations that have not ended. */
    private final Map<Run, Place> running = new ConcurrentHashMap<>();

    /** The nodes that each running writer's candidates have used. */
    private final Map<Run, List<Place>> tried = new ConcurrentHashMap<>();

    /** The node that was claimed for a running writer's next candidate. */
    private final Map<Run, Place> destinations = new ConcurrentHashMap<>();

    /** The other node on which a database's generation has just ended. That node may still keep its memory for the next writer. */
    private final Map<String, Departure> departures = new ConcurrentHashMap<>();

    /** The nodes on which each database's writers have hung, oldest first. */
    private final Map<String, List<Departure>> avoided = new ConcurrentHashMap<>();

    private volatile List<Place> places = List.of(Place.HERE);

    /**
     * @param here creates a generation on this node
     * @param alwaysFits selects the generations that every node admits, so that they need not leave a full one
     * @param zones returns the zone of another node, or of this one for an empty address
     */
    public Placement(
            BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> here,
            PeerNodes peers,
            KeepingNodes keeping,
            Predicate<GenerationSpec> alwaysFits,
            Function<Optional<Address>, Optional<String>> zones) {
        this.zones = zones;
        this.alwaysFits = alwaysFits;
        this.here = here;
        this.peers = peers;
        this.keeping = keeping;
        this.hints = new RoomHints(peers);
    }

    /**
     * Returns the actor that keeps the list of nodes up to date. Spawn it once.
     *
     * @param own the host through which other nodes start generations here, if there is one
     */
    public Behavior<Receptionist.Listing> follow(Optional<ActorRef<GenerationHost.Begin>> own) {
        return Behaviors.setup(context -> {
            context.setLoggerName(Placement.class);
            context.getSystem().receptionist().tell(Receptionist.subscribe(GenerationHost.KEY, context.getSelf()));
            return Behaviors.receiveMessage(listing -> {
                places = Stream.concat(
                                listing.getServiceInstances(GenerationHost.KEY).stream()
                                        .filter(host -> !own.equals(Optional.of(host)))
                                        .map(host -> new Place(Optional.of(host))),
                                Stream.of(Place.HERE))
                        .toList();
                context.getLog().info("nodes that can run generations, including this one: {}", places.size());
                return Behaviors.same();
            });
        });
    }

    /** Returns a generation on the node that is best for it now. */
    @Override
    public Behavior<GenerationCommand> apply(GenerationSpec spec, ActorRef<GenerationEvent> owner) {
        Run run = new Run(spec.databaseId(), spec.generation());
        return Behaviors.setup(context -> {
            Place place = place(run, spec);
            return Behaviors.intercept(
                    () -> new Forget(run),
                    place.host()
                            .map(host -> RemoteGeneration.create(spec, host, owner))
                            .orElseGet(() -> here.apply(spec, owner)));
        });
    }

    @Override
    public Optional<Behavior<GenerationCommand>> adopt(
            String databaseId, int generation, ActorRef<GenerationEvent> owner) {
        Run run = new Run(databaseId, generation);
        return peers.hostOf(new HostedRun(databaseId, generation, true, false))
                .or(() -> peers.hostOf(new HostedRun(databaseId, generation, true, true)))
                .map(host -> Behaviors.setup(context -> {
                    boolean local = host.path().address().hasLocalScope();
                    running.put(run, local ? Place.HERE : new Place(Optional.of(host.narrow())));
                    return Behaviors.intercept(
                            () -> new Forget(run), RemoteGeneration.adopt(databaseId, generation, host, owner));
                }));
    }

    @Override
    public Optional<String> nodeOf(String databaseId, int generation) {
        return addressOf(databaseId, generation).flatMap(peers::name);
    }

    @Override
    public boolean hasOpenNode(String databaseId, String image, OptionalInt leaves) {
        Optional<Address> left = leaves.isPresent() ? addressOf(databaseId, leaves.getAsInt()) : Optional.empty();
        return withBuildOf(image).stream()
                .filter(place -> leaves.isEmpty() || !place.elsewhere().equals(left))
                .anyMatch(this::isOpen);
    }

    @Override
    public synchronized boolean claimRoomElsewhere(
            String databaseId, int generation, String image, ServerProfile profile, long atLeast) {
        hints.forgetClaim(databaseId);
        Optional<Address> current = addressOf(databaseId, generation);
        long bytes = Math.max(atLeast, hints.atStart(profile));
        List<Place> others = largeEnough(usable(image), profile).stream()
                .filter(place -> !place.elsewhere().equals(current))
                .toList();
        Optional<Place> best = roomiest(others, bytes, Urgency.WAKE);
        best.ifPresent(place -> hints.claim(databaseId, place.elsewhere(), bytes));
        return best.isPresent();
    }

    @Override
    public synchronized boolean claim(
            Destination destination, String databaseId, int writer, String image, ServerProfile profile) {
        hints.forgetClaim(databaseId);
        Run run = new Run(databaseId, writer);
        Place writers = running.getOrDefault(run, Place.HERE);
        long bytes = Math.max(destination.bytes(), hints.atStart(profile));
        List<Place> forStandby = forStandbyOf(databaseId, image, profile);
        Optional<Place> target = trusted(databaseId, largeEnough(usable(image), profile), 1).stream()
                .filter(place -> !place.equals(writers) && isOpen(place) && isNamed(place, destination.node()))
                .filter(place -> hints.fit(place.elsewhere(), bytes, Urgency.GROWTH) != Fit.NO)
                .filter(place -> !destination.withStandby()
                        || StandbySite.SAFEST_FIRST.compare(bestSite(forStandby, place), bestSite(forStandby, writers))
                                <= 0)
                .findAny();
        target.ifPresent(place -> {
            hints.claim(databaseId, place.elsewhere(), bytes);
            destinations.put(run, place);
        });
        return target.isPresent();
    }

    private boolean isNamed(Place place, Optional<String> name) {
        return place.host()
                .map(host ->
                        name.isPresent() && name.equals(peers.name(host.path().address())))
                .orElseGet(name::isEmpty);
    }

    @Override
    public boolean hasBetterNodeForStandby(
            String databaseId, int standby, int writer, String image, ServerProfile profile) {
        Comparator<Place> safestFirst = safestFirst(databaseId, writer);
        Place current = running.getOrDefault(new Run(databaseId, standby), Place.HERE);
        return withFreeMemory(databaseId, image, profile).anyMatch(place -> safestFirst.compare(place, current) < 0);
    }

    @Override
    public boolean hasFreeNodeForStandby(String databaseId, int standby, String image, ServerProfile profile) {
        Optional<Address> current = addressOf(databaseId, standby);
        return withFreeMemory(databaseId, image, profile)
                .anyMatch(place -> !place.elsewhere().equals(current));
    }

    private Stream<Place> withFreeMemory(String databaseId, String image, ServerProfile profile) {
        List<Place> usable = forStandbyOf(databaseId, image, profile);
        Map<Place, Fit> fits = fits(usable, hints.atStart(profile), Urgency.STANDBY);
        return usable.stream().filter(place -> hasFreeMemory(fits.get(place)));
    }

    @Override
    public boolean fitsNoNode(ServerProfile profile) {
        return places.stream().allMatch(place -> hints.isTooSmall(place.elsewhere(), profile));
    }

    @Override
    public boolean countsMemory(String databaseId, int generation) {
        return hints.isKnown(addressOf(databaseId, generation));
    }

    @Override
    public synchronized void avoidNodeOf(String databaseId, int generation) {
        avoided.keySet().removeIf(id -> hungOn(id).isEmpty());
        Place place = running.getOrDefault(new Run(databaseId, generation), Place.HERE);
        Stream<Departure> others =
                hungOn(databaseId).stream().filter(earlier -> !earlier.place().equals(place));
        avoided.put(
                databaseId,
                Stream.concat(others, Stream.of(new Departure(place, System.nanoTime())))
                        .toList());
    }

    private List<Departure> hungOn(String databaseId) {
        long now = System.nanoTime();
        return avoided.getOrDefault(databaseId, List.of()).stream()
                .filter(departure -> now - departure.nanos() < AVOID_TIME.toNanos())
                .toList();
    }

    /**
     * Leaves out the nodes on which the database has hung, the latest first.
     *
     * @param least the number of nodes that must remain
     */
    private List<Place> trusted(String databaseId, List<Place> among, int least) {
        List<Place> trusted = new ArrayList<>(among);
        for (Departure departure : hungOn(databaseId).reversed()) {
            if (trusted.size() > least) {
                trusted.remove(departure.place());
            }
        }
        return trusted;
    }

    /** A standby on a doubtful node is better than one on the writer's. */
    private List<Place> forStandbyOf(String databaseId, String image, ServerProfile profile) {
        return trusted(databaseId, largeEnough(usable(image), profile), 2);
    }

    @Override
    public void discardDirectories(String databaseId, int generation) {
        keeping.discard(databaseId, generation);
    }

    @Override
    public void countRefusal() {
        peers.memoryHere().ifPresent(MemoryLedger::refused);
    }

    /** Returns the address of the node that runs a generation, if that is another node. */
    public Optional<Address> addressOf(String databaseId, int generation) {
        return running.getOrDefault(new Run(databaseId, generation), Place.HERE).elsewhere();
    }

    /**
     * Returns the databases of this node's actors that have a generation.
     *
     * @param anywhere whether generations on other nodes count
     */
    public Set<String> databases(boolean anywhere) {
        return running.entrySet().stream()
                .filter(run -> anywhere || run.getValue().equals(Place.HERE))
                .map(run -> run.getKey().databaseId())
                .collect(Collectors.toSet());
    }

    /** Returns the number of nodes, including this one. */
    int places() {
        return places.size();
    }

    /** Synchronized, because the second of two simultaneous placements must see the first. */
    private synchronized Place place(Run run, GenerationSpec spec) {
        hints.forgetClaim(spec.databaseId());
        Place place = spec.prepareOnly() ? forFollower(spec) : forWake(spec);
        if (place.elsewhere().isPresent()) {
            hints.claim(spec.databaseId(), place.elsewhere(), hints.atStart(spec.profile()));
        }
        running.put(run, place);
        return place;
    }

    private Place forWake(GenerationSpec spec) {
        List<Place> all =
                alwaysFits.test(spec) ? usable(spec.image()) : largeEnough(usable(spec.image()), spec.profile());
        long bytes = hints.atStart(spec.profile());
        List<Place> trusted = trusted(spec.databaseId(), all, 1);
        // A doubtful node is better than none: it has its turn if the others fail, or have no memory.
        boolean othersWillDo = spec.failures() < FAILURES_HERE
                && (alwaysFits.test(spec)
                        || fits(trusted, bytes, spec.urgency()).values().stream()
                                .anyMatch(fit -> fit != Fit.NO));
        List<Place> usable = othersWillDo ? trusted : all;
        Place best = withDirectory(spec, usable).orElseGet(() -> forWake(spec, usable));
        // A lost writer's memory is kept on its node, and after a failure the nodes take turns.
        boolean avoids =
                isShort(best) && spec.urgency() == Urgency.WAKE && spec.failures() == 0 && !alwaysFits.test(spec);
        return avoids ? withCpuTime(spec, usable).orElse(best) : best;
    }

    /** All nodes would choose the idlest one from the same reports, so different databases choose different ones. */
    private Optional<Place> withCpuTime(GenerationSpec spec, List<Place> usable) {
        long bytes = hints.atStart(spec.profile());
        List<Place> roomy = usable.stream()
                .filter(place -> hasFreeMemory(
                        hints.fit(place.host().map(host -> host.path().address()), bytes, spec.urgency())))
                .filter(place ->
                        cpuOf(place).filter(cpu -> cpu.share() < CpuLoad.ROOMY).isPresent())
                .toList();
        if (roomy.isEmpty() || roomy.contains(Place.HERE)) {
            return Optional.of(Place.HERE).filter(roomy::contains);
        }
        return Optional.of(roomy.get(Math.floorMod(spec.databaseId().hashCode(), roomy.size())));
    }

    private boolean isShort(Place place) {
        return cpuOf(place).filter(CpuLoad::shortage).isPresent();
    }

    private Optional<CpuLoad> cpuOf(Place place) {
        return place.host().map(host -> peers.cpu(host.path().address())).orElseGet(peers::cpuHere);
    }

    /** A start that has failed there has used the directory up. */
    private Optional<Place> withDirectory(GenerationSpec spec, List<Place> usable) {
        Optional<Address> node = keeping.otherNodeOf(spec.databaseId()).filter(any -> spec.failures() == 0);
        long bytes = hints.atStart(spec.profile());
        return usable.stream()
                .filter(place -> node.isPresent()
                        && node.equals(place.host().map(host -> host.path().address())))
                .filter(place -> hasFreeMemory(hints.fit(node, bytes, spec.urgency())))
                .findFirst();
    }

    private Place forWake(GenerationSpec spec, List<Place> usable) {
        long bytes = hints.atStart(spec.profile());
        boolean mayStay = usable.contains(Place.HERE);
        if (spec.failures() < FAILURES_HERE) {
            Fit local = alwaysFits.test(spec) || hints.isKeptHere(spec.databaseId())
                    ? Fit.NOW
                    : hints.fit(Optional.empty(), bytes, spec.urgency());
            Optional<Place> best = mayStay && (local == Fit.NOW || local == Fit.UNKNOWN)
                    ? Optional.empty()
                    : roomiest(usable, bytes, spec.urgency())
                            .or(() -> lastPlace(spec.databaseId()).filter(usable::contains));
            if (best.isPresent() || mayStay) {
                return best.orElse(Place.HERE);
            }
        }
        return mayStay
                ? another(spec, usable)
                : usable.get(Math.floorMod(spec.failures() + spec.databaseId().hashCode(), usable.size()));
    }

    private Optional<Place> lastPlace(String databaseId) {
        forgetOldDepartures();
        return Optional.ofNullable(departures.get(databaseId)).map(Departure::place);
    }

    private void forgetOldDepartures() {
        long now = System.nanoTime();
        departures.values().removeIf(departure -> now - departure.nanos() > MemoryLedger.KEEP_TIME.toNanos());
    }

    /** Free memory is better than that of idle databases, which must be stopped first. */
    private Optional<Place> roomiest(List<Place> among, long bytes, Urgency urgency) {
        Map<Place, Fit> fits = fits(among, bytes, urgency);
        return among.stream()
                .filter(place -> fits.get(place) == Fit.NOW || fits.get(place) == Fit.SOON)
                .min(Comparator.comparing((Place place) -> fits.get(place) != Fit.NOW)
                        .thenComparingLong(place -> -hints.left(place.elsewhere())));
    }

    private Map<Place, Fit> fits(List<Place> among, long bytes, Urgency urgency) {
        return among.stream()
                .collect(Collectors.toMap(place -> place, place -> hints.fit(place.elsewhere(), bytes, urgency)));
    }

    private Place forFollower(GenerationSpec spec) {
        return spec.standby() ? forStandby(spec) : forCandidate(spec);
    }

    /** The memory that a node could free may be that of other standbys, which this one cannot get. */
    private Place forStandby(GenerationSpec spec) {
        List<Place> usable = forStandbyOf(spec.databaseId(), spec.image(), spec.profile());
        Map<Place, Fit> fits = fits(usable, hints.atStart(spec.profile()), Urgency.STANDBY);
        List<Place> bestFirst = usable.stream()
                .sorted(Comparator.comparing((Place place) -> fits.get(place) == Fit.NO)
                        .thenComparing(
                                safestFirst(spec.databaseId(), spec.writer().getAsInt()))
                        .thenComparing(place -> !hasFreeMemory(fits.get(place)))
                        .thenComparingInt(place -> Collections.frequency(running.values(), place)))
                .toList();
        return bestFirst.get(spec.failures() / FAILURES_HERE % bestFirst.size());
    }

    private static boolean hasFreeMemory(@Nullable Fit fit) {
        return fit == Fit.NOW || fit == Fit.UNKNOWN;
    }

    private Comparator<Place> safestFirst(String databaseId, int writer) {
        Place writers = running.getOrDefault(new Run(databaseId, writer), Place.HERE);
        return Comparator.comparing(place -> site(place, writers), StandbySite.SAFEST_FIRST);
    }

    private StandbySite site(Place standbys, Place writers) {
        return new StandbySite(
                standbys.equals(writers),
                standbys.equals(Place.HERE),
                StandbySite.mayShareZone(zones.apply(writers.elsewhere()), zones.apply(standbys.elsewhere())));
    }

    private StandbySite bestSite(List<Place> among, Place writers) {
        return among.stream()
                .map(place -> site(place, writers))
                .min(StandbySite.SAFEST_FIRST)
                .orElseThrow();
    }

    private Place forCandidate(GenerationSpec spec) {
        List<Place> usable = trusted(spec.databaseId(), largeEnough(usable(spec.image()), spec.profile()), 2);
        Map<Place, Fit> fits = fits(usable, hints.atStart(spec.profile()), Urgency.GROWTH);
        Run writer = new Run(spec.databaseId(), spec.writer().getAsInt());
        Place writers = running.getOrDefault(writer, Place.HERE);
        List<Place> before = tried.computeIfAbsent(writer, key -> new CopyOnWriteArrayList<>());
        Place claimed = destinations.remove(writer);
        Place best = Collections.min(
                usable,
                Comparator.comparing((Place place) -> fits.get(place) == Fit.NO)
                        .thenComparing(place -> !place.equals(claimed))
                        .thenComparingInt(place -> Collections.frequency(before, place))
                        .thenComparing(place -> !place.equals(writers) && isShort(place))
                        .thenComparing(place -> place.equals(writers))
                        .thenComparing(place -> fits.get(place) == Fit.SOON)
                        .thenComparingInt(place -> Collections.frequency(running.values(), place)));
        before.add(best);
        return best;
    }

    private List<Place> withBuildOf(String image) {
        return ImageKeys.buildOf(image).map(this::withBuild).orElse(places);
    }

    private List<Place> withBuild(String build) {
        return places.stream()
                .filter(place -> place.host()
                        .map(host -> peers.hasBuild(host.path().address(), build))
                        .orElseGet(() -> peers.hasBuildHere(build)))
                .toList();
    }

    private List<Place> usable(String image) {
        List<Place> all = withBuildOf(image);
        if (all.isEmpty()) {
            // The start fails here, with an error that names the build.
            return List.of(Place.HERE);
        }
        List<Place> open = all.stream().filter(this::isOpen).toList();
        return open.isEmpty() ? all : open;
    }

    /** If no node is as large as the profile, the largest ones are used. */
    private List<Place> largeEnough(List<Place> among, ServerProfile profile) {
        return among.stream()
                .collect(Collectors.groupingBy(
                        place -> hints.sizeFor(place.elsewhere(), profile), TreeMap::new, Collectors.toList()))
                .lastEntry()
                .getValue();
    }

    private boolean isOpen(Place place) {
        return place.host()
                .map(host -> peers.takesGenerations(host.path().address()))
                .orElseGet(peers::takesGenerationsHere);
    }

    /** Tries the nodes in turn, this one last. Different databases start with different nodes. */
    private static Place another(GenerationSpec spec, List<Place> usable) {
        List<Place> others =
                usable.stream().filter(place -> !place.equals(Place.HERE)).toList();
        int turn = (spec.failures() - FAILURES_HERE) % (others.size() + 1);
        return turn == others.size()
                ? Place.HERE
                : others.get(Math.floorMod(turn + spec.databaseId().hashCode(), others.size()));
    }

    /** Removes a run from the list when its actor has ended, for whatever reason. */
    private final class Forget extends BehaviorInterceptor<GenerationCommand, GenerationCommand> {

        private final Run run;

        Forget(Run run) {
            super(GenerationCommand.class);
            this.run = run;
        }

        @Override
        public Behavior<GenerationCommand> aroundReceive(
                TypedActorContext<GenerationCommand> context,
                GenerationCommand message,
                ReceiveTarget<GenerationCommand> target) {
            return target.apply(context, message);
        }

        @Override
        public Behavior<GenerationCommand> aroundSignal(
                TypedActorContext<GenerationCommand> context, Signal signal, SignalTarget<GenerationCommand> target) {
            if (signal instanceof PostStop) {
                forgetOldDepartures();
                Optional.ofNullable(running.remove(run))
                        .filter(place -> place.elsewhere().isPresent())
                        .ifPresent(place -> departures.put(run.databaseId(), new Departure(place, System.nanoTime())));
                tried.remove(run);
                destinations.remove(run);
            }
            return target.apply(context, signal);
        }
    }
}
