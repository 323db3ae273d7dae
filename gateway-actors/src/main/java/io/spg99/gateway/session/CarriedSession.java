package io.spg99.gateway.session;

import io.spg99.base.text.Quoting;
import io.spg99.pgwire.InternalQuery;
import io.spg99.pgwire.SqlScanner;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The state of a client's session that moves between server connections, and the steps that restore it on one. The
 * Gateway learns that state from the backend's report, and from a query if the report calls for one.
 */
public final class CarriedSession {

    /** What the Gateway must do after a transaction. */
    public enum Next {
        /** The session's state is known. */
        NOTHING,
        /** The Gateway must query PostgreSQL for the session's state. */
        ASK
    }

    private final UnaryOperator<SessionSettings> interned;
    private final Consumer<PinReason> pinned;

    /** The settings of the client's startup packet, to which RESET returns. */
    private SessionSettings base;
    /** The session's current settings. */
    private SessionSettings settings;

    private final SessionMemory memory;
    private final SqlStatements prepared;
    /**
     * The statements that could not be prepared again on a backend that does not track, for example because a table is
     * gone.
     */
    private final Map<String, String> unprepared = new HashMap<>();

    private final Channels channels;
    private final CarriedSequences sequences;

    /** The budget has no room for the settings. */
    private boolean settingsTooLarge;
    /** PostgreSQL's last answer was too large to keep. It is not asked again before all statements are deallocated. */
    private boolean answerTooLarge;

    private final Set<PinReason> held = EnumSet.noneOf(PinReason.class);
    /** The reasons to pin that last until the session ends. */
    private final Set<PinReason> lasting = EnumSet.noneOf(PinReason.class);

    /** The backend's report when the session was restored there, or was last inspected. */
    private BackendReport seen = BackendReport.NONE;
    /** Whether the session has a temporary schema, and so would not notice that a server connection has one too. */
    private boolean buffers;

    /**
     * @param base settings of the startup packet
     * @param interned returns the shared instance of equal settings
     * @param pinned is called with each reason when it begins to apply
     */
    public CarriedSession(
            SessionSettings base,
            UnaryOperator<SessionSettings> interned,
            Consumer<PinReason> pinned,
            SessionMemory memory) {
        this.memory = memory;
        prepared = new SqlStatements(memory);
        channels = new Channels(memory);
        sequences = new CarriedSequences(memory);
        this.interned = interned;
        this.pinned = pinned;
        // Not interned: the constructor does not run on the pool's event loop, to which the shared values belong.
        this.base = base;
        settings = base;
    }

    /** The session has joined its pool. */
    public void joined() {
        base = interned.apply(base);
        settings = base;
    }

    public SessionSettings base() {
        return base;
    }

    public SessionSettings settings() {
        return settings;
    }

    /** Returns the reasons that pin the session to its server connection. */
    public Set<PinReason> held() {
        return held;
    }

    public boolean lasts() {
        return !lasting.isEmpty();
    }

    public boolean lasts(PinReason reason) {
        return lasting.contains(reason);
    }

    /** Pins the session for this reason until it ends. */
    public void keep(PinReason reason) {
        lasting.add(reason);
        hold(reason, true);
    }

    /** Whether it is pinned, but only by what can be restored on another writer. */
    public boolean pinnedButMovable() {
        return !held.isEmpty() && held.stream().allMatch(PinReason::allowsMove);
    }

    public boolean listens() {
        return !channels.names().isEmpty();
    }

    /** Whether it has a statement of SQL's PREPARE that cannot be prepared on another server connection. */
    public boolean hasUncarriedStatement() {
        return prepared.anyUncarried();
    }

    /** Whether some of its statements are missing on its server connection, because their text fails. */
    public boolean hasUnprepared() {
        return !unprepared.isEmpty();
    }

    /** What must run before this use of a statement, if it is missing. The client gets the error of that step. */
    public Optional<RestorationStep> stepBefore(SqlScanner.Reference use) {
        String name = use.name();
        return Optional.ofNullable(unprepared.get(name))
                .map(text -> use.deallocates() ? "PREPARE " + Quoting.identifier(name) + " AS SELECT" : text)
                .map(sql -> new RestorationStep(RestorationStep.Kind.STATEMENT, name, sql));
    }

    /** The step of {@link #stepBefore} has succeeded. */
    public void preparedAgain(ServerSession server, RestorationStep step) {
        unprepared.remove(step.name());
        server.prepared().put(step.name(), step.sql());
    }

    /** Whether the server connection already has the session's settings and statements. */
    public boolean matches(ServerSession server) {
        return server.settings().equals(settings) && server.prepared().equals(prepared.texts());
    }

    /** Returns false if a new session would notice what others have left in that server connection. */
    public boolean suits(ServerSession server) {
        return buffers || !server.report().buffers();
    }

    // ---- restoring it

    /** Returns the steps that restore the session on this connection, in their order. */
    public List<RestorationStep> missingOn(ServerSession server) {
        if (matches(server) && server.listening() == listens()) {
            return List.of();
        }
        List<RestorationStep> steps = new ArrayList<>();
        for (SessionSettings.Change change : server.settings().changesTo(settings)) {
            if (change.name().equals(SessionSettings.MIN_LSN)) {
                // It comes first, because the other steps may name a role or a table that the client has just created.
                steps.addFirst(
                        new RestorationStep(RestorationStep.Kind.SETTING, change.name(), settings.minLsnStatement()));
            } else {
                steps.add(new RestorationStep(
                        change.decidesRights() ? RestorationStep.Kind.ROLE : RestorationStep.Kind.SETTING,
                        change.name(),
                        "SELECT " + change.call()));
            }
        }
        server.prepared().forEach((name, text) -> {
            if (!text.equals(prepared.texts().get(name))) {
                steps.add(
                        new RestorationStep(RestorationStep.Kind.OTHER, "", "DEALLOCATE " + Quoting.identifier(name)));
            }
        });
        if (!server.listening()) {
            channels.names()
                    .forEach(channel -> steps.add(new RestorationStep(
                            RestorationStep.Kind.OTHER, "", "LISTEN " + Quoting.identifier(channel))));
        }
        prepared.texts().forEach((name, text) -> {
            if (!text.equals(server.prepared().get(name))) {
                steps.add(new RestorationStep(RestorationStep.Kind.STATEMENT, name, text));
            }
        });
        return steps;
    }

    /** Sets the parameter as the session has it. */
    public RestorationStep restored(String parameter) {
        return new RestorationStep(
                RestorationStep.Kind.SETTING,
                parameter,
                "SELECT " + settings.restored(parameter).call());
    }

    /** Whether the step removes a setting that this session does not have. */
    public boolean removesForeignSetting(RestorationStep step) {
        return step.kind() == RestorationStep.Kind.SETTING && !settings.has(step.name());
    }

    /**
     * Handles a step that the server has refused. The session continues without that part, as it would on stock
     * PostgreSQL.
     */
    public void refused(RestorationStep step) {
        switch (step.kind()) {
            case SETTING -> {
                settings = interned.apply(settings.without(step.name()));
                base = interned.apply(base.without(step.name()));
            }
            case STATEMENT -> unprepared.put(step.name(), step.sql());
            case ROLE, OTHER -> {}
        }
    }

    /** Records that all steps which were not refused have run on this connection. */
    public void putUp(ServerSession server) {
        // The backend reports values in its own spelling: 8MB becomes 8192.
        base = interned.apply(base.spelled(settings, server.settings()));
        settings = server.settings();
        recordOn(server);
        seen = server.report();
    }

    private void recordOn(ServerSession server) {
        server.forgetPrepared();
        server.prepared().putAll(prepared.texts());
        server.prepared().keySet().removeAll(unprepared.keySet());
        server.listening(listens());
    }

    /** The session gets this server connection. Whatever is missing there is restored next. */
    public void takenTo(ServerSession server) {
        seen = server.report();
        unprepared.clear();
        if (!server.tracks()) {
            // The values would become out of date there.
            sequences.clear();
        }
    }

    /** Whether the backend has the sequence values of another session, or older ones. */
    public boolean sequencesMissingOn(ServerSession server) {
        return !Objects.equals(server.sequences(), sequences.version());
    }

    /** Returns the query that gives the backend this session's sequence values. The caller must send it. */
    public String giveSequencesTo(ServerSession server) {
        server.sequences(sequences.version());
        return sequences.order();
    }

    // ---- what a transaction has left behind

    /** Applies a {@link BackendReport#CHANGE} that a statement of this session has caused. */
    public void changed(ServerSession server, String change) {
        String rest = change.substring(1);
        switch (change.charAt(0)) {
            case 'P' -> {
                int nameEnd = 2 + Integer.parseInt(rest, 0, 2, 10);
                onPrepared(server, rest.substring(2, nameEnd), rest.substring(nameEnd));
            }
            case 'U' -> prepared.addUncarried();
            case 'D' -> onDeallocated(server, rest);
            case 'L' -> channels.add(rest);
            case 'N' -> onUnlistened(rest);
            case 'S' -> sequences.add(rest);
            case 'X' -> sequences.clear();
            // A later library may report state that this Gateway cannot restore.
            default -> keep(PinReason.HIDDEN);
        }
        server.listening(listens());
        server.sequences(sequences.version());
        updatePins();
    }

    private void onPrepared(ServerSession server, String name, String text) {
        unprepared.remove(name);
        if (prepared.add(name, text)) {
            server.prepared().put(name, text);
        }
    }

    private void onDeallocated(ServerSession server, String name) {
        if (name.isEmpty()) {
            server.forgetPrepared();
            statementsGone();
        } else {
            server.prepared().remove(name);
            prepared.remove(name);
        }
    }

    private void onUnlistened(String name) {
        if (name.isEmpty()) {
            channels.clear();
        } else {
            channels.remove(name);
        }
    }

    private void updatePins() {
        hold(PinReason.LISTEN, listens());
        hold(PinReason.MANY_STATEMENTS, prepared.tooManyToMoveOften());
        hold(PinReason.MEMORY, settingsTooLarge || answerTooLarge || channels.incomplete());
    }

    private void settingsAre(SessionSettings now) {
        settings = interned.apply(now);
        settingsTooLarge = !memory.resize(SessionMemory.Use.SETTINGS, settings.bytes() - base.bytes());
        updatePins();
    }

    public Next transactionEnded(ServerSession server) {
        Next next = readReport(server);
        return answerTooLarge ? Next.NOTHING : next;
    }

    private Next readReport(ServerSession server) {
        BackendReport now = server.report();
        BackendReport before = seen;
        if (now.equals(before)) {
            return held.contains(PinReason.NOT_UNDERSTOOD) ? Next.ASK : Next.NOTHING;
        }
        seen = server.report();
        // Settings that are left out are unknown. Restoring those of the startup packet might overwrite them.
        settingsAre(now.exceeds() ? now.settings() : now.settings().over(base));
        buffers |= now.buffers();
        hold(PinReason.ADVISORY_LOCK, now.locks());
        hold(PinReason.HOLD_CURSOR, now.cursors());
        lastIf(PinReason.SEQUENCE, now.sequences() != before.sequences());
        lastIf(PinReason.HIDDEN, now.hidden() != before.hidden());
        lastIf(PinReason.LOAD, now.loads() != before.loads());
        return now.asks() == before.asks() && !held.contains(PinReason.NOT_UNDERSTOOD) ? Next.NOTHING : Next.ASK;
    }

    /** Sets or clears a reason to pin that can end while the session goes on. */
    public void hold(PinReason reason, boolean there) {
        if (!there) {
            held.remove(reason);
        } else if (held.add(reason)) {
            pinned.accept(reason);
        }
    }

    private void lastIf(PinReason reason, boolean found) {
        if (found) {
            keep(reason);
        }
    }

    /** Takes PostgreSQL's answer to {@link SessionReport#question}. */
    public void answered(ServerSession server, InternalQuery.Result result) {
        seen = server.report();
        SessionReport report = SessionReport.of(result.failed() ? List.of() : result.rows());
        answerTooLarge = result.tooLarge() || report.reasons().contains(PinReason.MEMORY);
        hold(PinReason.NOT_UNDERSTOOD, result.failed() || answerTooLarge);
        if (!held.contains(PinReason.NOT_UNDERSTOOD)) {
            learn(server, report);
        }
        updatePins();
    }

    private void learn(ServerSession server, SessionReport report) {
        hold(PinReason.TEMPORARY_OBJECT, report.reasons().contains(PinReason.TEMPORARY_OBJECT));
        if (!server.tracks()) {
            unprepared.keySet().removeAll(report.prepared().keySet());
            prepared.clear();
            report.prepared().forEach(prepared::add);
            unprepared.forEach(prepared::add);
            if (report.reasons().contains(PinReason.STATEMENT)) {
                prepared.addUncarried();
            }
            channels.clear();
            report.channels().forEach(channels::add);
            recordOn(server);
        }
    }

    /** DISCARD ALL or DEALLOCATE ALL has run. */
    public void statementsGone() {
        unprepared.clear();
        prepared.clear();
        answerTooLarge = false;
        updatePins();
    }

    /** A login trigger has made these settings, which take precedence over those of the startup packet. */
    public void beginWith(SessionSettings triggered) {
        settingsAre(triggered.over(settings));
    }

    /** Defaults have changed. The session keeps these values, which it began with. */
    public void keepDefaults(Map<String, String> replaced) {
        SessionSettings before = SessionSettings.of(replaced);
        base = interned.apply(base.over(before));
        settings = interned.apply(settings.over(before));
    }
}
