package io.spg99.gateway.session;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The known state of the PostgreSQL session in a server connection. */
public final class ServerSession {

    private SessionSettings settings = SessionSettings.NONE;
    private Map<String, String> prepared = new HashMap<>();
    /** The session that has this connection listens here. A connection on which anybody listens is never free. */
    private boolean listening;
    /** The {@link CarriedSequences#version} that the backend has. */
    private @Nullable Object sequences;

    private BackendReport report = BackendReport.NONE;

    /** Returns the settings that differ from those at the login. */
    public SessionSettings settings() {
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

    /**
     * Whether its backend sends each change of statements, channels and sequence values. A PostgreSQL that was built
     * with assertions does not.
     */
    public boolean tracks() {
        return report.tracks();
    }

    /** Whether the backend has reported state that DISCARD ALL does not remove. */
    public boolean hasHiddenState() {
        return report.hidden() > 0;
    }

    /** Returns the backend's last report. */
    public BackendReport report() {
        return report;
    }

    public void reported(BackendReport next, SessionSettings interned) {
        report = next;
        settings = interned;
    }

    /** DISCARD ALL has run. The backend has already reported the settings that remain. */
    public void discarded() {
        forgetPrepared();
        listening = false;
        sequences = null;
    }

    public void forgetPrepared() {
        prepared = new HashMap<>();
    }
}
