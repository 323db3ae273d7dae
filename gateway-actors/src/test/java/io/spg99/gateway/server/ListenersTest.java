package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.session.NotificationReport;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.postgresql.PGConnection;

/** A listener gets every notification, or its connection ends. */
@Slow.Sql
@Ci
class ListenersTest extends RolesFixture {

    private Connection listener;
    private String backend;

    @BeforeEach
    void listen() throws SQLException {
        listener = connect(web);
        execute(listener, "LISTEN work");
        backend = query(listener, "SELECT pg_backend_pid()");
    }

    private String hear() throws SQLException {
        return listener.unwrap(PGConnection.class)
                .getNotifications(HANG_MILLIS)[0]
                .getParameter();
    }

    private void whileTheBackendIsPaused(Executable action) throws Throwable {
        signal("STOP");
        try {
            action.execute();
        } finally {
            signal("CONT");
        }
    }

    private void signal(String name) throws Exception {
        new ProcessBuilder("sh", "-c", "kill -" + name + " " + backend).start().waitFor();
    }

    @Test
    void givenAnUndeliveredNotification_whenTheWriterIsLost_thenTheSessionEnds() throws Throwable {
        whileTheBackendIsPaused(() -> {
            elsewhere("NOTIFY work, 'order 1'");
            gateway.replaceWriter(LeaseEvent.Reason.WRITER_LOST);
        });

        assertFails("57P01", "the writer was lost", this::hear);
    }

    @Test
    void givenAnUndeliveredNotification_whenTheBackendIsTerminated_thenTheSessionEnds() throws Throwable {
        whileTheBackendIsPaused(() -> {
            elsewhere("NOTIFY work, 'order 1'");
            elsewhere("SELECT pg_terminate_backend(" + backend + ")");
        });

        assertFails("57P01", "administrator command", () -> {
            while (true) {
                hear();
            }
        });
    }

    @Test
    void givenANotificationBeforeItListensOnTheNextWriter_thenTheSessionEnds() throws Exception {
        gateway.databases.revoke(LeaseEvent.Reason.STOPPED);
        gateway.awaitMetric("spg99_pool_total_conns", 0);

        elsewhere("SELECT pg_notify('work', 'through another Gateway')");
        gateway.databases.awake();

        assertFails("57P01", "may have missed notifications", this::hear);
    }

    @Test
    void givenThatItHasMissedNothing_whenTheWriterStops_thenItListensOnTheNextOne() throws Exception {
        elsewhere("NOTIFY work, 'order 1'");
        assertEquals("order 1", hear());

        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);
        execute(connect(report), "NOTIFY work, 'order 2'");

        assertEquals("order 2", hear());
    }

    @Test
    void givenAWholeWriterThatItHasNotListenedOn_thenItMayHaveMissedSomething() {
        NotificationReport ofFifth = new NotificationReport(4, 9, true);

        assertTrue(new NotificationReport(5, 0, false).follows(ofFifth, 5));
        assertFalse(new NotificationReport(6, 0, false).follows(ofFifth, 5));
        assertFalse(new NotificationReport(5, 9, false).follows(ofFifth, 5));
    }
}
