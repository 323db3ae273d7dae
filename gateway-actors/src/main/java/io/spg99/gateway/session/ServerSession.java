package io.spg99.gateway.session;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What the session in a server connection consists of, as far as it is known. */
public final class ServerSession {

    private Settings settings = Settings.NONE;
    private Map<String, String> prepared = new HashMap<>();
    /** The session that has this connection listens here. A connection on which anybody listens is never free. */
    private boolean listening;
    /** The {@link SequenceValues#version} that the backend has. */
    private @Nullable Object sequences;

    private Optional<BackendReport> report = Optional.empty();

    /** What is set in it, beyond what it began with. */
    public Settings settings() {
        return settings;
    }

    /** Statements of SQL's PREPARE: text by name. */
    Map<String, String> prepared() {
        return prepared;
    }

    boolean listening() {
        return listening;
    }

    void listening(boolean now) {
        listening = now;
    }

    @Nullable
    Object sequences() {
        return sequences;
    }

    void sequences(@Nullable Object version) {
        sequences = version;
    }

    /** Its backend sends each change of statements, channels and sequence values. */
    public boolean tracks() {
        return report.isPresent() && report.get().tracks();
    }

    /** Its backend says by itself what becomes of it. */
    public boolean reports() {
        return report.isPresent();
    }

    /** Whether the backend has reported state that DISCARD ALL does not remove. */
    public boolean hasHiddenState() {
        return report.isPresent() && report.get().hidden() > 0;
    }

    /** The last that its backend said. */
    public Optional<BackendReport> report() {
        return report;
    }

    public void reported(BackendReport next, Settings interned) {
        report = Optional.of(next);
        settings = interned;
    }

    void assume(Settings now) {
        settings = now;
    }

    /** RESET ALL is about to run: nobody knows what functions have set here that does not report. */
    void resetAll() {
        settings = settings.afterResetAll();
    }

    /** DISCARD ALL has run. A backend that reports has said what is set. */
    public void discarded() {
        settings = reports() ? settings : Settings.NONE;
        forgetPrepared();
        listening = false;
        sequences = null;
    }

    public void forgetPrepared() {
        prepared = new HashMap<>();
    }
}
