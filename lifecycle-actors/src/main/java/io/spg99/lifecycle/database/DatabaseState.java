package io.spg99.lifecycle.database;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.CandidateStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.CooldownEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseDeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseHidden;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseRenamed;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseUndeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DeletionStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DrainStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FormerTimelineDeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FreezeStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationReady;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffAbandoned;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffCompleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffPostponed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.ProfileChosen;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointRemoved;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointSet;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.ScheduleAdvanced;
import io.spg99.lifecycle.database.event.DatabaseEvent.SizeChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.StandbyStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.StoppingStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TakeoverStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineBegun;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineMeasured;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.WakeFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterStopping;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterSwitched;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.DatabaseSize;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Deletion;
import io.spg99.lifecycle.model.DuePoint;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.settings.PointSchedule;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/** The persistent state of a Database actor, which is also the format of its snapshots. */
public sealed interface DatabaseState extends LifecycleMessage {

    Lifecycle lifecycle();

    /** Nothing was written yet. */
    record Absent() implements DatabaseState {
        @Override
        public Lifecycle lifecycle() {
            return Lifecycle.ABSENT;
        }
    }

    /** The database was deleted. */
    record Gone() implements DatabaseState {
        @Override
        public Lifecycle lifecycle() {
            return Lifecycle.DELETED;
        }
    }

    /**
     * A database that exists.
     *
     * @param spec as created, with the current name, tunables and timeline
     * @param base empty until it is created; only a restore changes it afterwards
     * @param generation the last one started; never decreases
     * @param writer present in READY and STOPPING
     * @param configured the version of the managed configuration in the timeline; 0 if none, or if it must be checked
     * @param failures consecutive failed starts; zero in READY
     * @param lastError why the last start failed or the last writer was lost; empty after a successful start
     * @param lastUsed as of the last event that records it
     * @param scale empty until a profile is first chosen or changed
     * @param known what is known of the timeline; empty until its first report
     * @param past empty for a database that began empty and has had one timeline and no restore point
     * @param deletion empty unless the database is hidden, or was undeleted
     * @param jobsOnSince when the setting {@code jobs} was last turned on; empty if it never was off
     * @param duePoint empty without a schedule, and while the database sleeps in the state of its newest scheduled point
     * @param changedAt no change is later, except those of the writers since the last wake; empty if that is not known
     */
    record Existing(
            Lifecycle lifecycle,
            DatabaseSpec spec,
            Optional<BaseMade> base,
            int generation,
            Optional<WriterAddress> writer,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int configured,
            int failures,
            Optional<String> lastError,
            Instant createdAt,
            Optional<Instant> lastUsed,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Scaling> scale,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Measures> known,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Timelines> past,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Deletion> deletion,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> jobsOnSince,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<DuePoint> duePoint,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> changedAt)
            implements DatabaseState {

        /** Returns a sleeping database whose timeline exists already. */
        public static Existing known(DatabaseSpec spec, Base base, int generation, Instant at) {
            return first(Lifecycle.STOPPED, spec, Optional.of(BaseMade.of(base, at)), generation, at);
        }

        private static Existing first(
                Lifecycle lifecycle, DatabaseSpec spec, Optional<BaseMade> base, int generation, Instant at) {
            return new Existing(
                    lifecycle,
                    spec,
                    base,
                    generation,
                    Optional.empty(),
                    0,
                    0,
                    Optional.empty(),
                    at,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
        }

        public Measures measures() {
            return known.orElse(Measures.NONE);
        }

        public Timelines timelines() {
            return past.orElse(Timelines.INITIAL);
        }

        /** Returns when the current timeline became the database's. */
        public Instant timelineSince() {
            return timelines().replacedAt().orElse(createdAt);
        }

        /** Returns true if a generation was started on the current timeline. */
        public boolean hasStarted() {
            return generation >= timelines().firstGeneration();
        }

        /** Returns true if the database is in {@code stopped} or {@code error}, where no generation runs or starts. */
        @JsonIgnore
        public boolean isAsleep() {
            return lifecycle == Lifecycle.STOPPED || lifecycle == Lifecycle.ERROR;
        }

        /** Returns the deletion that hides the database. Its {@link Lifecycle} goes on, because its storage still needs work. */
        public Optional<Deletion> hiddenBy() {
            return deletion.filter(last -> last.undoneAt().isEmpty());
        }

        @JsonIgnore
        public boolean isHidden() {
            return hiddenBy().isPresent();
        }

        /** Returns when the database was hidden, once its writer has ended. From then on users no longer find it. */
        public Optional<Instant> deletedAt() {
            return hiddenBy().filter(last -> lifecycle != Lifecycle.STOPPING).map(Deletion::at);
        }

        /** Returns the earliest moment that the retention allows. */
        public Instant historyStart(Instant now) {
            Duration retention = spec.tunables().retention().history();
            Instant usual = now.minus(retention);
            return deletion.filter(last -> now.isBefore(last.holdsHistoryUntil(retention)))
                    .map(Deletion::historyStart)
                    .filter(usual::isAfter)
                    .orElse(usual);
        }

        /** Returns the limit for which {@link DatabaseSize} decides its state. */
        public Optional<Long> storageLimit() {
            return spec.tunables().limits().maxStorageBytes();
        }

        public PointSchedule pointSchedule() {
            return PointSchedule.in(spec.tunables().more());
        }

        public Scaling scaling() {
            return scale.orElse(Scaling.INITIAL);
        }

        public ScaleState scaleState() {
            return scaling().state();
        }

        /** Returns the profile of the current or last writer. */
        public Profile runningProfile() {
            return scaling().running().orElse(spec.size());
        }

        /** Returns the profile of the next writer. */
        public Profile chosenProfile() {
            return scaling().chosen().orElse(spec.size());
        }

        /** Only a new server can turn logical replication or outgoing connections on or off, or load other libraries. */
        public boolean needsOtherServer() {
            Tunables wanted = spec.tunables();
            return wanted.readers().logicalReplication() != GenerationSpec.isLogical(configured)
                    || GenerationSpec.hasOtherIsolation(configured, !OutgoingConnections.areAllowed(spec))
                    || !GenerationSpec.hasLibraries(configured, wanted.libraries());
        }

        /** Returns a number above that of every earlier generation, including candidates and standbys. */
        public int nextGeneration() {
            return Math.max(lastWriting(), scaling().standby()) + 1;
        }

        /** Returns the highest generation that may have written. A standby counts only from its takeover on. */
        public int lastWriting() {
            return Math.max(generation, scaling().candidate());
        }

        /** Returns where the timeline begins, or empty until that is decided. */
        public Optional<Base> begin() {
            return base.map(made -> made.of(spec.timeline()));
        }

        /** Returns where the timeline begins. The database must have left CREATING. */
        public Base made() {
            return begin().orElseThrow(() -> new IllegalStateException(
                    "a database has its base once it was created: database=" + spec.databaseId()));
        }

        private Existing with(Consumer<Draft> change) {
            Draft draft = new Draft(this);
            change.accept(draft);
            return draft.made();
        }

        private Existing to(Lifecycle next) {
            return with(draft -> draft.lifecycle = next);
        }

        private Existing tuned(Tunables tunables, Instant at) {
            boolean turnsJobsOn = JobSetting.isOn(tunables.more())
                    && !JobSetting.isOn(spec.tunables().more());
            // A writer that was lost before it became ready may have stored slots, which the next one must remove.
            boolean mayHaveSlots =
                    spec.tunables().readers().logicalReplication() && !GenerationSpec.isLogical(configured);
            return with(draft -> {
                draft.spec = spec.with(tunables);
                draft.configured = mayHaveSlots ? 0 : configured;
                draft.jobsOnSince = turnsJobsOn ? Optional.of(at) : jobsOnSince;
            });
        }

        private Existing withDue(Optional<DuePoint> due) {
            return due.equals(duePoint) ? this : with(draft -> draft.duePoint = due);
        }

        /** Makes a scheduled point due if the event lets the database differ from the newest one, or has removed that. */
        private Existing scheduledAfter(DatabaseEvent event) {
            PointSchedule schedule = pointSchedule();
            Optional<RestorePoint> newest = timelines().newestScheduled();
            if (schedule.keepsNothing()) {
                return newest.map(point -> with(timelines().withPoint(point.closed(duePoint, event.at()))))
                        .orElse(this)
                        .withDue(Optional.empty());
            }
            if (duePoint.isPresent()) {
                return event instanceof TunablesChanged
                        ? withDue(duePoint.map(due -> due.under(schedule, event.at())))
                        : this;
            }
            return newest.isEmpty() || event instanceof GenerationStarting || event instanceof TimelineReplaced
                    ? withDue(Optional.of(DuePoint.after(event.at(), schedule)))
                    : this;
        }

        /**
         * A writer that was lost can commit until later promises fence it. So the time stays unknown until the next writer
         * serves or the end of the WAL is archived, and no change is later than that event. A recovery takes effect before
         * the database's timeline is replaced, so the catalog has its time. A deleted database was in no list.
         */
        private Existing changedAfter(DatabaseEvent event) {
            Optional<Instant> bound = changedAt.or(() -> Optional.of(event.at()));
            Optional<Instant> next = switch (event) {
                case GenerationEnded ended -> ended.changedAt();
                case GenerationFailed _, WakeFailed _ -> Optional.empty();
                case TimelineReplaced replaced ->
                    changedAt.filter(_ -> replaced.replacement().kind() == Replacement.Kind.RECOVERY);
                case TimelineCreated _, GenerationReady _ -> bound;
                case TimelineMeasured _ -> StoredArchive.of(this, measures()).complete() ? bound : changedAt;
                case DatabaseUndeleted _ -> changedAt.map(_ -> event.at());
                default -> changedAt;
            };
            return next.equals(changedAt) ? this : with(draft -> draft.changedAt = next);
        }

        /** Only the managed configuration renames PostgreSQL's database, so the next writer must apply it. */
        private Existing renamed(String name) {
            return with(draft -> {
                draft.spec = spec.withName(name);
                draft.configured = 0;
            });
        }

        private Existing hidden(DatabaseHidden event) {
            return with(draft -> draft.deletion =
                    Optional.of(new Deletion(event.at(), event.purgeAt(), historyStart(event.at()), Optional.empty())));
        }

        private Existing undeleted(DatabaseUndeleted event) {
            Existing named = event.name().equals(spec.name()) ? this : renamed(event.name());
            return named.with(draft -> {
                draft.spec = named.spec.withTenant(event.tenant());
                draft.deletion = deletion.map(last -> last.undone(event.at()));
            });
        }

        private Existing withSpec(DatabaseSpec changed) {
            return with(draft -> draft.spec = changed);
        }

        private Existing with(Scaling next) {
            return with(draft -> draft.scale = next.equals(Scaling.INITIAL) ? Optional.empty() : Optional.of(next));
        }

        /** @throws IllegalStateException if {@link ScaleState#TABLE} has no such row */
        private Existing scaled(DatabaseEvent event) {
            ScaleState next = scaleState()
                    .after(event.getClass())
                    .orElseThrow(() -> new IllegalStateException("event cannot happen in this state: scale_state="
                            + scaleState() + " event=" + event.getClass().getSimpleName()));
            return with(scaling().to(next));
        }

        private Existing chosen(Profile profile, String reason) {
            return with(scaling().chosen(profile, reason));
        }

        private Existing postponed(String reason) {
            return with(scaling().failed(reason));
        }

        private Existing switched(WriterSwitched event) {
            Profile profile = scaling().preparing().orElse(runningProfile());
            return with(draft -> {
                        draft.generation = event.generation();
                        draft.serves(event.writer(), event.configured());
                    })
                    .with(scaling().running(profile));
        }

        private Existing withBase(BaseMade made) {
            return with(draft -> draft.base = Optional.of(made));
        }

        private Existing starting(int next) {
            Existing started = with(draft -> {
                draft.generation = next;
                draft.writer = Optional.empty();
            });
            return chosenProfile() == runningProfile()
                    ? started
                    : started.with(scaling().running(chosenProfile()));
        }

        private Existing ready(GenerationReady event) {
            return with(draft -> {
                draft.serves(event.writer(), event.configured());
                draft.lastUsed = event.lastUsed().or(() -> lastUsed);
            });
        }

        private Existing failed(int count, String reason) {
            return with(draft -> {
                draft.writer = Optional.empty();
                draft.configured = 0;
                draft.failures = count;
                draft.lastError = Optional.of(reason);
            });
        }

        private Existing ended(GenerationEnded event) {
            return with(draft -> {
                        draft.writer = Optional.empty();
                        draft.failures = 0;
                        draft.lastError = event.orderly() ? lastError : Optional.of(event.reason());
                        draft.past = event.orderly() ? past.map(Timelines::asleep) : past;
                    })
                    .with(scaling().withoutFailure())
                    .measured(event.measures().orElse(Measures.NONE), event.lastUsed());
        }

        private Existing with(Timelines next) {
            return with(draft -> draft.past = Optional.of(next));
        }

        private Existing begun(TimelineBegun event) {
            return withSpec(spec.withTimeline(event.timelineId()))
                    .with(timelines().begun(event))
                    .measured(event.measures(), Optional.empty());
        }

        private Existing restoreFailed(RestoreFailed event) {
            Timelines next = timelines().restoreFailed(event);
            return next.failed().filter(failure -> !failure.current()).isPresent()
                    ? with(next)
                    : with(next).with(draft -> draft.lastError = Optional.of(event.reason()));
        }

        private Existing replaced(TimelineReplaced event) {
            Timelines.Former left = new Timelines.Former(
                    StoredBase.of(made()),
                    timelineSince(),
                    event.at(),
                    event.formerEnd(),
                    event.formerBytes(),
                    event.replacement(),
                    OutgoingConnections.areOffByReset(spec));
            boolean fromParent = spec.from()
                    .filter(from -> from.source()
                            .databaseId()
                            .equals(event.replacement().databaseId()))
                    .isPresent();
            DatabaseSpec after = specAfter(event.replacement());
            Timelines next = timelines().replaced(event, left, fromParent);
            boolean sameScript = after.preparation().equals(spec.preparation());
            return with(sameScript ? next : next.masked(event.base().start())).with(draft -> {
                draft.spec = after.withTimeline(event.base().timelineId());
                draft.base = Optional.of(BaseMade.of(event.base().toBase(), event.at()));
                draft.generation = event.lastGeneration();
                draft.configured = 0;
                draft.failures = 0;
                draft.lastError = Optional.empty();
                draft.known = Optional.of(event.measures());
            });
        }

        /** A reset that has succeeded leaves its preparation for the next one. */
        private DatabaseSpec specAfter(Replacement replacement) {
            Optional<Preparation> used =
                    timelines().restoring().flatMap(restore -> restore.from().preparation());
            return replacement.kind() == Replacement.Kind.RESET && used.isPresent()
                    ? spec.from().map(from -> spec.withFrom(from.with(used))).orElse(spec)
                    : spec;
        }

        private Existing measured(Measures heard, Optional<Instant> used) {
            Measures all = heard.or(measures());
            return with(draft -> {
                draft.lastUsed = used.or(() -> lastUsed);
                draft.known = all.equals(Measures.NONE) ? Optional.empty() : Optional.of(all);
            });
        }
    }

    /** A mutable copy from which the next {@link Existing} is built. */
    final class Draft {
        private final Instant createdAt;
        private Lifecycle lifecycle;
        private DatabaseSpec spec;
        private Optional<BaseMade> base;
        private int generation;
        private Optional<WriterAddress> writer;
        private int configured;
        private int failures;
        private Optional<String> lastError;
        private Optional<Instant> lastUsed;
        private Optional<Scaling> scale;
        private Optional<Measures> known;
        private Optional<Timelines> past;
        private Optional<Deletion> deletion;
        private Optional<Instant> jobsOnSince;
        private Optional<DuePoint> duePoint;
        private Optional<Instant> changedAt;

        private Draft(Existing from) {
            createdAt = from.createdAt;
            lifecycle = from.lifecycle;
            spec = from.spec;
            base = from.base;
            generation = from.generation;
            writer = from.writer;
            configured = from.configured;
            failures = from.failures;
            lastError = from.lastError;
            lastUsed = from.lastUsed;
            scale = from.scale;
            known = from.known;
            past = from.past;
            deletion = from.deletion;
            jobsOnSince = from.jobsOnSince;
            duePoint = from.duePoint;
            changedAt = from.changedAt;
        }

        private void serves(WriterAddress address, int version) {
            writer = Optional.of(address);
            configured = version;
            failures = 0;
            lastError = Optional.empty();
        }

        private Existing made() {
            return new Existing(
                    lifecycle,
                    spec,
                    base,
                    generation,
                    writer,
                    configured,
                    failures,
                    lastError,
                    createdAt,
                    lastUsed,
                    scale,
                    known,
                    past,
                    deletion,
                    jobsOnSince,
                    duePoint,
                    changedAt);
        }
    }

    /**
     * Returns the state after {@code event}.
     *
     * @throws IllegalStateException if {@link Lifecycle#TABLE} has no such row
     */
    static DatabaseState transition(DatabaseState state, DatabaseEvent event) {
        Lifecycle next = state.lifecycle()
                .after(event.getClass())
                .orElseThrow(() -> new IllegalStateException("event cannot happen in this state: state="
                        + state.lifecycle() + " event=" + event.getClass().getSimpleName()));
        return switch (state) {
            case Absent absent -> begin(event, next);
            case Gone gone -> gone;
            case Existing database ->
                next == Lifecycle.DELETED
                        ? new Gone()
                        : apply(database.to(next).scaled(event), event)
                                .scheduledAfter(event)
                                .changedAfter(event);
        };
    }

    private static DatabaseState begin(DatabaseEvent event, Lifecycle next) {
        return event instanceof DatabaseCreated created
                ? Existing.first(next, created.spec(), Optional.empty(), TimelineBase.CREATION, created.at())
                : new Gone();
    }

    private static Existing apply(Existing database, DatabaseEvent event) {
        return switch (event) {
            case DatabaseCreated e -> database;
            case BaseMade e -> database.withBase(e);
            case TimelineCreated e -> database;
            case TunablesChanged e -> database.tuned(e.tunables(), e.at());
            case DatabaseRenamed e -> database.renamed(e.name());
            case GenerationStarting e -> database.starting(e.generation());
            case ProfileChosen e -> database.chosen(e.profile(), e.reason());
            case SizeChanged e ->
                database.with(database.scaling().running(database.runningProfile()))
                        .withSpec(database.spec().withSize(e.size()))
                        .chosen(e.size(), "the configured size");
            case HandoffStarted e -> database.with(database.scaling().preparing(e.generation(), e.profile()));
            case FreezeStarted e -> database;
            case DrainStarted e -> database;
            case HandoffPostponed e -> database.postponed(e.reason());
            case HandoffAbandoned e -> database.postponed(e.reason());
            case HandoffFailed e -> database.postponed(e.reason());
            case WriterStopping e -> database;
            case CandidateStarting e -> database;
            case WriterSwitched e -> database.switched(e);
            case HandoffCompleted e -> database;
            case CooldownEnded e -> database;
            case StandbyStarted e -> database.with(database.scaling().withStandby(e.generation()));
            case TakeoverStarted e -> database.with(database.scaling().takingOver());
            case GenerationReady e -> database.ready(e);
            case GenerationFailed e -> database.failed(database.failures() + 1, e.reason());
            case WakeFailed e -> database.failed(0, e.reason());
            case StoppingStarted e -> database;
            case GenerationEnded e -> database.ended(e);
            case TimelineMeasured e -> database.measured(e.measures(), e.lastUsed());
            case TimelineBegun e -> database.begun(e);
            case RestoreStarted e -> database.with(database.timelines().restoring(e));
            case RestoreFailed e -> database.restoreFailed(e);
            case TimelineReplaced e -> database.replaced(e);
            case FormerTimelineDeleted e -> database.with(database.timelines().without(e.timelineId()));
            case RestorePointSet e -> database.with(database.timelines().withPoint(e.point()));
            case RestorePointRemoved e -> database.with(database.timelines().withoutPoint(e.timelineId()));
            case ScheduleAdvanced e -> database.withDue(e.due());
            case DatabaseHidden e -> database.hidden(e);
            case DatabaseUndeleted e -> database.undeleted(e);
            case DeletionStarted e -> database;
            case DatabaseDeleted e -> database;
        };
    }
}
