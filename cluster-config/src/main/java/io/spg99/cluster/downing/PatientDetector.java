package io.spg99.cluster.downing;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.FailureDetectorWithAddress;
import org.apache.pekko.remote.PhiAccrualFailureDetector;

/**
 * Watches one member, and tells a slow one from a lost one. Without a sign of slowness, it decides exactly as Pekko's
 * detector does. Otherwise the member may be silent for longer:
 *
 * <pre>
 * sign                                      further time
 * this node's own timer was late            ten times that lateness, up to ALLOWANCE; and the lateness is not silence
 * a heartbeat of the member was late        ten times that lateness, up to the member's allowance
 * the member is starting                    its whole allowance, and three times that before its second heartbeat
 * </pre>
 *
 * <p>A member's allowance doubles with each recent removal. Pekko makes one instance for each member, and calls it
 * from several threads.
 */
public final class PatientDetector implements FailureDetector, FailureDetectorWithAddress {

    static final Duration ALLOWANCE = Duration.ofSeconds(10);

    /** How long a late timer or heartbeat counts. */
    static final Duration MEMORY = Duration.ofSeconds(15);

    /** On a node that is short of CPU, small delays precede a garbage collection that takes this many times as long. */
    private static final int FACTOR = 10;

    private static final int MOST_DOUBLINGS = 2;

    /** The first exchange needs two TLS handshakes, and a new member has those with all others at once. */
    private static final int FIRST_CONTACT = 3;

    /** The largest lateness within {@link #MEMORY}, in nanoseconds. */
    private static final class Lateness {

        private record Sample(long at, long late) {}

        /** Each sample is later and smaller than the one before it. */
        private final Deque<Sample> samples = new ArrayDeque<>();

        void add(long now, long late) {
            if (late > 0) {
                samples.removeIf(sample -> sample.late() <= late || now - sample.at() > MEMORY.toNanos());
                samples.add(new Sample(now, late));
            }
        }

        long largest(long now) {
            samples.removeIf(sample -> now - sample.at() > MEMORY.toNanos());
            return samples.isEmpty() ? 0 : samples.getFirst().late();
        }
    }

    private final PhiAccrualFailureDetector usual;
    private final Function<String, MemberStandings.Standing> standings;
    private final LongSupplier nanoTime;
    private final long interval;
    private final long pause;

    /** A delay up to this is normal. Pekko must check the members more often than this. */
    private final long tolerance;

    private final Lateness own = new Lateness();
    private final Lateness theirs = new Lateness();

    private String address = "";
    private long heartbeats;
    private long lastHeartbeat;
    private long lastCheck;

    /** For how long this node itself has not run since the last heartbeat. */
    private long stalled;

    /** Only a heartbeat ends this. Slowness that begins later says nothing in the member's favour. */
    private boolean missed;

    /** Called by Pekko. */
    public PatientDetector(Config config, EventStream events) {
        this(config, new PhiAccrualFailureDetector(config, events), MemberStandings.of(events)::get, System::nanoTime);
    }

    PatientDetector(
            Config config,
            PhiAccrualFailureDetector usual,
            Function<String, MemberStandings.Standing> standings,
            LongSupplier nanoTime) {
        this.usual = usual;
        this.standings = standings;
        this.nanoTime = nanoTime;
        this.interval = config.getDuration("heartbeat-interval").toNanos();
        this.pause = config.getDuration("acceptable-heartbeat-pause").toNanos();
        this.tolerance = pause / 3;
        this.lastCheck = nanoTime.getAsLong();
    }

    @Override
    public synchronized void setAddress(String address) {
        this.address = address;
        usual.setAddress(address);
    }

    @Override
    public boolean isMonitoring() {
        return usual.isMonitoring();
    }

    @Override
    public synchronized void heartbeat() {
        long now = nanoTime.getAsLong();
        // Pekko invents a first heartbeat if none arrives, so the first gap has no meaning.
        if (++heartbeats > 2) {
            theirs.add(now, now - lastHeartbeat - interval - tolerance);
        }
        lastHeartbeat = now;
        stalled = 0;
        missed = false;
        usual.heartbeat();
    }

    /** Pekko calls this from a timer, so the gaps between the calls show how late this node's timers are. */
    @Override
    public synchronized boolean isAvailable() {
        long now = nanoTime.getAsLong();
        own.add(now, now - lastCheck - tolerance);
        stalled += Math.max(0, Math.min(now - lastCheck, now - lastHeartbeat) - tolerance);
        lastCheck = now;
        if (!missed && !usual.isAvailable()) {
            long further = furtherTime();
            missed = further == 0 || now - lastHeartbeat - stalled > interval + pause + further;
        }
        return !missed;
    }

    private long furtherTime() {
        MemberStandings.Standing member = standings.apply(address);
        if (member.down()) {
            // This member cannot return. Pekko removes it only once it is unreachable, and its clients wait for that.
            return 0;
        }
        long allowance = ALLOWANCE.toNanos() << Math.min(member.removals(), MOST_DOUBLINGS);
        // Lateness is judged as of the last heartbeat, so that the time granted does not shrink during the silence.
        long forMember = member.starting()
                ? allowance * (heartbeats > 1 ? 1 : FIRST_CONTACT)
                : Math.min(allowance, FACTOR * theirs.largest(lastHeartbeat));
        return forMember + Math.min(ALLOWANCE.toNanos(), FACTOR * own.largest(lastHeartbeat));
    }
}
