package io.spg99.pgwire;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Which answers a backend still owes, in their order: so that answers to what the Gateway put in between are kept from the
 * client, and what came of it is known. The order also tells which messages a backend passes over: all up to the next Sync after
 * an error, and every Sync while it reads a COPY.
 */
public final class ResponseQueue {

    /** A message that is answered. */
    public enum Kind {
        PARSE,
        BIND,
        CLOSE,
        DESCRIBE_STATEMENT,
        DESCRIBE_PORTAL,
        EXECUTE,
        SYNC,
        QUERY,
        FUNCTION,
        /** CopyDone or CopyFail: has no answer of its own. */
        COPY_END;

        /** Its answer is, or ends with, a ReadyForQuery. */
        private boolean isWhole() {
            return this == SYNC || this == QUERY || this == FUNCTION;
        }
    }

    /** One answer; subclasses look at it. */
    public static class Expected {
        final Kind kind;
        /** The Gateway's own: not for the client. */
        final boolean own;

        public Expected(Kind kind, boolean own) {
            this.kind = kind;
            this.own = own;
        }

        /** The answer was there. */
        protected void answered() {}

        /** It failed, or was skipped because of a failure before it. Called from the last sent to the first. */
        protected void undone() {}

        /** The query has failed; {@link #answered} is called all the same, when the backend is ready again. */
        protected void failed() {}

        /** Whether {@link #described} is wanted. */
        protected boolean looksAtDescription() {
            return false;
        }

        /** The number and the types of a statement's parameters, if it has any, encoded as at the end of a Parse. */
        protected void describedParameters(byte[] types) {}

        /** Fingerprint of the columns that a Describe is answered with; before {@link #answered}. */
        protected void described(long fingerprint) {}

        /** An error in place of the backend's, if the backend's means something else to the client. */
        protected @Nullable SqlError replacement() {
            return null;
        }
    }

    /**
     * A backend sends its answers at the latest when it has 8 kB of them, and each has at least 5 bytes. So it sends
     * some of so many without waiting for another request.
     */
    private static final int MAX_OUTSTANDING = 8_192;

    private static final Map<Kind, Expected> PLAIN = new EnumMap<>(Kind.class);

    static {
        for (Kind kind : Kind.values()) {
            PLAIN.put(kind, new Expected(kind, false));
        }
    }

    private final ArrayDeque<Expected> queue = new ArrayDeque<>();
    private boolean skipping;
    /** The backend waits for CopyData, and its end was not sent yet. */
    private boolean copying;
    /** A Sync, or a Query, has to come before the backend is ready again. */
    private boolean unsynced;

    /** What the client sent itself and nobody looks at. */
    public void add(Kind kind) {
        add(Objects.requireNonNull(PLAIN.get(kind)));
    }

    public void add(Expected expected) {
        if (skipping) {
            if (expected.kind != Kind.SYNC) {
                return;
            }
            skipping = false;
        }
        if (copying && expected.kind == Kind.SYNC) {
            return;
        }
        if (expected.kind == Kind.COPY_END) {
            // One that nobody waits for belongs to a COPY that has failed.
            boolean early = !copying && !queue.isEmpty();
            copying = false;
            if (early) {
                queue.add(expected);
            }
            return;
        }
        unsynced = !expected.kind.isWhole();
        queue.add(expected);
    }

    /** Something was sent that is not answered in full. */
    public boolean inFlight() {
        return unsynced || !queue.isEmpty();
    }

    /** Whether further requests should wait until some answers have arrived. */
    public boolean full() {
        return queue.size() >= MAX_OUTSTANDING && !copying;
    }

    /** Whether the backend now answers a simple query that the Gateway has put before a client's request. */
    boolean answersOwnQuery() {
        Expected head = queue.peek();
        return head != null && head.own && head.kind == Kind.QUERY;
    }

    /** An error was there, and no Sync since: the backend passes over whatever else is sent. */
    public boolean skipping() {
        return skipping;
    }

    /** The backend works on a request by itself, needing nothing more from the client. */
    public boolean backendBusy() {
        return !copying && queue.stream().anyMatch(expected -> expected.kind.isWhole());
    }

    /** The backend reads CopyData from here on, for what it is to answer next. */
    void copyBegins() {
        Expected head = queue.peek();
        copying = true;
        for (Iterator<Expected> sent = queue.iterator(); copying && sent.hasNext(); ) {
            Kind kind = sent.next().kind;
            if (kind == Kind.COPY_END) {
                copying = false;
            }
            if (kind == Kind.COPY_END || kind == Kind.SYNC) {
                sent.remove();
            }
        }
        boolean ofQuery = head != null && head.kind == Kind.QUERY;
        unsynced |= !ofQuery && queue.stream().noneMatch(expected -> expected.kind == Kind.SYNC);
    }

    boolean expectsDescription() {
        Expected head = queue.peek();
        return head != null && head.looksAtDescription();
    }

    void describedParameters(byte[] types) {
        Expected head = queue.peek();
        if (head != null) {
            head.describedParameters(types);
        }
    }

    void described(long fingerprint) {
        Expected head = queue.peek();
        if (head != null) {
            head.described(fingerprint);
        }
    }

    /**
     * A message of the backend begins.
     *
     * @return whether it is kept from the client
     */
    boolean onMessage(byte type) {
        Expected head = queue.peek();
        if (head == null) {
            return false;
        }
        return switch (type) {
            case Protocol.PARSE_COMPLETE -> head.kind == Kind.PARSE && take(head);
            case Protocol.BIND_COMPLETE -> head.kind == Kind.BIND && take(head);
            case Protocol.CLOSE_COMPLETE -> head.kind == Kind.CLOSE && take(head);
            case Protocol.PARAMETER_DESCRIPTION -> head.kind == Kind.DESCRIBE_STATEMENT && head.own;
            case Protocol.ROW_DESCRIPTION, Protocol.NO_DATA ->
                (head.kind == Kind.DESCRIBE_STATEMENT || head.kind == Kind.DESCRIBE_PORTAL) && take(head);
            case Protocol.COMMAND_COMPLETE, Protocol.EMPTY_QUERY, Protocol.PORTAL_SUSPENDED ->
                head.kind == Kind.EXECUTE ? take(head) : answersOwnQuery();
            case Protocol.NOTICE_RESPONSE -> answersOwnQuery();
            case Protocol.READY_FOR_QUERY -> {
                // Whatever should have been answered before was not; the backend's word counts.
                while (head != null && !head.kind.isWhole()) {
                    queue.poll();
                    head.undone();
                    head = queue.peek();
                }
                yield head != null && take(head);
            }
            default -> false;
        };
    }

    private boolean take(Expected head) {
        queue.poll();
        Expected next = queue.peek();
        while (next != null && next.kind == Kind.COPY_END) {
            // It came after a COPY that had failed by then.
            queue.poll();
            next = queue.peek();
        }
        head.answered();
        return head.own;
    }

    /** @return an error to tell in place of this one */
    @Nullable
    SqlError onError() {
        copying = false;
        Expected head = queue.peek();
        if (head == null || head.kind == Kind.QUERY || head.kind == Kind.FUNCTION) {
            if (head != null) {
                head.failed();
            }
            return head == null ? null : head.replacement();
        }
        SqlError replacement = head.replacement();
        List<Expected> failed = new ArrayList<>();
        while (head != null && head.kind != Kind.SYNC) {
            failed.add(queue.remove());
            head = queue.peek();
        }
        skipping = head == null;
        unsynced |= skipping;
        for (int i = failed.size() - 1; i >= 0; i--) {
            failed.get(i).undone();
        }
        return replacement;
    }
}
