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
 * The answers that a backend still owes, in order. The queue keeps the answers to the Gateway's own requests from the
 * client, and reports their outcome. The order also tells which messages a backend skips: after an error all up to the
 * next Sync, and every Sync while it reads a COPY.
 */
public final class ResponseQueue {

    /** The kinds of request. */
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

    /** One expected answer. Subclasses react to its outcome. */
    public static class Expected {
        final Kind kind;
        /** Whether the request is the Gateway's own, so that the client must not get the answer. */
        final boolean own;

        public Expected(Kind kind, boolean own) {
            this.kind = kind;
            this.own = own;
        }

        /** The answer has arrived. */
        protected void answered() {}

        /**
         * The request has failed, or was skipped after an earlier failure. The calls go from the last request to the
         * first.
         */
        protected void undone() {}

        /** The query has failed; {@link #answered} is called all the same, when the backend is ready again. */
        protected void failed() {}

        /** Whether {@link #described} is wanted. */
        protected boolean looksAtDescription() {
            return false;
        }

        /** The number and the types of a statement's parameters, if it has any, encoded as at the end of a Parse. */
        protected void describedParameters(byte[] types) {}

        /** Takes the fingerprint of the columns in the answer to a Describe. It is called before {@link #answered}. */
        protected void described(long fingerprint) {}

        /** Returns an error to send in place of the backend's, if that one would mislead the client. */
        protected @Nullable SqlError replacement() {
            return null;
        }
    }

    /**
     * A backend flushes its answers at the latest when it has 8 kB of them, and each has at least 5 bytes. So with this
     * many outstanding, it sends some without waiting for another request.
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

    /** Adds a client's own request, whose answer needs no inspection. */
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
            // The end of a COPY that the backend does not wait for belongs to a COPY that has failed.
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

    /** Whether a request is not fully answered yet. */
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

    /** Whether an error has occurred since the last Sync, so that the backend skips all further messages. */
    public boolean skipping() {
        return skipping;
    }

    /** The backend works on a request by itself, needing nothing more from the client. */
    public boolean backendBusy() {
        return !copying && queue.stream().anyMatch(expected -> expected.kind.isWhole());
    }

    /** The backend begins to read CopyData for the request at the head of the queue. */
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
                // The earlier requests have got no answer, and the backend's ReadyForQuery says that they never will.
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
            // This message was sent after a COPY that had already failed.
            queue.poll();
            next = queue.peek();
        }
        head.answered();
        return head.own;
    }

    /**
     * @return an error to send in place of this one, or null
     */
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
