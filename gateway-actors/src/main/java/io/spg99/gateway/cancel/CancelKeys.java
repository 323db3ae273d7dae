package io.spg99.gateway.cancel;

import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.pekko.Done;

/**
 * The keys that clients get at their login. The secret is always the Gateway's own, so a backend's never leaves it.
 *
 * <p>A client in session mode gets the process ID of its backend. Any other gets an ID that no process can have. The
 * upper bits of that ID are the Gateway's tag, so that any Gateway of the cluster knows which one has the session. The
 * others are random.
 */
public final class CancelKeys {

    /** This is enough for half a million sessions. */
    private static final int NUMBER_BITS = 19;

    /** Linux gives out process IDs below 2^22. {@code session_signals.h} has the same range. */
    private static final int FIRST_TAG = tag(1 << 22);

    /** From 2^30 on, a process ID stands for another database in {@code pg_stat_activity}. */
    private static final int END_OF_TAGS = tag(1 << 30);

    /** The session that a key belongs to. Any thread may call its methods. */
    public interface Target {
        /** Handles a cancel request of the session's client. */
        CompletionStage<Done> cancel();

        /** Handles a call of pg_cancel_backend or pg_terminate_backend with the session's process ID. */
        CompletionStage<SignalRelay.Outcome> signal(SignalRelay.Signal signal);
    }

    public record Key(int processId, int secret) {
        @Override
        public String toString() {
            return "Key[processId=" + processId + "]";
        }
    }

    private final SecureRandom random;
    private final int tag;

    /** Backends on different machines can have the same process ID, so only the whole key is unique. */
    private final Map<Key, Target> byKey = new ConcurrentHashMap<>();

    /** The sessions whose process ID is this Gateway's own. */
    private final Map<Integer, Target> byId = new ConcurrentHashMap<>();

    public CancelKeys(SecureRandom random) {
        this.random = random;
        tag = random.nextInt(FIRST_TAG, END_OF_TAGS);
    }

    /** Returns this Gateway's tag. Another one may have the same. */
    public int tag() {
        return tag;
    }

    /** Returns the upper bits of a process ID. No Gateway has those of a negative one. */
    public static int tag(int processId) {
        return processId >>> NUMBER_BITS;
    }

    /** The process ID of a backend names no Gateway, so every Gateway also takes the cancel requests with its tags. */
    public List<Integer> tagsOfCancelRequests() {
        return IntStream.concat(IntStream.of(tag), IntStream.range(0, FIRST_TAG))
                .boxed()
                .toList();
    }

    /** Gives the session a process ID of this Gateway. */
    public Key register(Target session) {
        while (true) {
            int processId = tag << NUMBER_BITS | random.nextInt(1, 1 << NUMBER_BITS);
            if (byId.putIfAbsent(processId, session) == null) {
                return register(session, processId);
            }
        }
    }

    public Key register(Target session, int processId) {
        while (true) {
            Key key = new Key(processId, random.nextInt());
            if (byKey.putIfAbsent(key, session) == null) {
                return key;
            }
        }
    }

    public void remove(Key key) {
        Target session = byKey.remove(key);
        if (session != null) {
            byId.remove(key.processId(), session);
        }
    }

    /** The result does not tell a wrong secret from an unknown process ID. */
    Optional<Target> find(int processId, int secret) {
        return Optional.ofNullable(byKey.get(new Key(processId, secret)));
    }

    /** The caller must check the rights, because no secret does. */
    Optional<Target> withId(int processId) {
        return Optional.ofNullable(byId.get(processId));
    }
}
