package io.spg99.gateway.backend;

import io.spg99.gateway.session.LoginReport;
import io.spg99.gateway.session.SessionSettings;
import java.util.Optional;
import java.util.function.Consumer;

/** What is known about the login of one shared server connection, and when it was last known to be current. */
public final class ServerLogin {

    /** Empty for a dedicated connection. */
    private Optional<LoginReport> report = Optional.empty();

    private SessionSettings triggered = SessionSettings.NONE;

    /** When the connection was opened, or when the last successful check began. */
    private long currentAtNanos = System.nanoTime();

    private boolean doubted;
    private boolean outdated;

    /** @param settings what login triggers have set, which only a server of release 0.6.0 runs here */
    void reported(LoginReport first, SessionSettings settings) {
        report = Optional.of(first);
        triggered = settings;
    }

    /** Takes a later value of {@link LoginReport#PARAMETER}. */
    void onNews(String value) {
        outdated |= value.equals(LoginReport.OUTDATED);
        doubted |= outdated || value.equals(LoginReport.DOUBTED);
    }

    public Optional<LoginReport> report() {
        return report;
    }

    public SessionSettings triggered() {
        return triggered;
    }

    public boolean skippedTriggers() {
        return report.isPresent() && report.get().skippedTriggers();
    }

    boolean hasConnectionLimit() {
        return report.isPresent() && report.get().limited();
    }

    /** Whether the backend has seen a change of roles or of the database since the last check. */
    public boolean isDoubted() {
        return doubted;
    }

    public boolean wasCurrentAt(long nanos) {
        return currentAtNanos - nanos >= 0;
    }

    /** @param whenChecked gets the report if the login is outdated, or if the check has failed */
    public void check(ServerConnection server, Consumer<Optional<LoginReport>> whenChecked) {
        long beganNanos = System.nanoTime();
        doubted = false;
        server.run(LoginReport.CHECK, result -> {
            if (outdated || result.failed()) {
                whenChecked.accept(report);
            } else {
                currentAtNanos = beganNanos;
                whenChecked.accept(Optional.empty());
            }
        });
    }
}
