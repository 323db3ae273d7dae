package io.spg99.gateway.frontend;

import io.spg99.gateway.session.ClientStatement;
import io.spg99.gateway.session.ServerStatement;
import io.spg99.gateway.session.SessionMemory;
import io.spg99.gateway.session.StatementCache;
import io.spg99.gateway.session.StatementCopies;
import io.spg99.gateway.session.StatementCopy;
import io.spg99.pgwire.ResponseQueue;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The names that a client has given to prepared statements. They change when a message is forwarded, and change back if
 * the backend refuses or skips it.
 */
final class StatementNames {

    /** An answer of the backend that a later message waits for. */
    static final class Awaited {
        private boolean finished;

        boolean finished() {
            return finished;
        }

        void finish() {
            finished = true;
        }
    }

    /** A request that gives or takes a name, and has no answer yet. */
    private final class Change {
        private final String name;
        private final ClientStatement statement;
        private final int madeIn = batch;
        private final Awaited answer = new Awaited();

        Change(String name, ClientStatement statement) {
            this.name = name;
            this.statement = statement;
            changes.put(name, this);
        }

        void give() {
            names.put(name, statement);
            uncarried += statement.carried ? 0 : 1;
        }

        void take() {
            names.remove(name);
            uncarried -= statement.carried ? 0 : 1;
        }

        void finish() {
            answer.finish();
            changes.remove(name, this);
        }

        void giveBack() {
            if (names.containsKey(name)) {
                release(statement);
            } else {
                give();
            }
            finish();
        }
    }

    /** Roughly the heap that a name takes with its statement, apart from the text. */
    private static final long NAME_BYTES = 256;

    /** Far more than the statement cache of any driver has. A session with more is leaking them. */
    static final int MAX_NAMES = 100_000;

    private final StatementCache statements;
    private final SessionMemory memory;
    private final Map<String, ClientStatement> names = new HashMap<>();
    private final Map<String, Change> changes = new HashMap<>();

    /** Statements whose names are being taken away. They are released when the backend has answered. */
    private final Set<ClientStatement> leaving = new HashSet<>();

    /** The statements that are not released yet, and the bytes of their texts. */
    private int count;

    private long textBytes;

    /** The bytes that the types of their parameters take. */
    private long parameterBytes;

    /** Statements that can be prepared on no other server connection. */
    private int uncarried;

    /** Numbers the messages up to a Sync or a Query. After an error the backend skips only the rest of that batch. */
    private int batch;

    StatementNames(StatementCache statements, SessionMemory memory) {
        this.statements = statements;
        this.memory = memory;
    }

    /** Reserves the memory for one more name. */
    boolean reserveName() {
        return count < MAX_NAMES && reserve(NAME_BYTES);
    }

    /** Keeps the types that the client was given for a named statement, if there is room for them. */
    void rememberParameterTypes(String name, ClientStatement statement, byte[] types) {
        if (names.get(name) == statement && statement.parameterBytes() == 0 && reserve(types.length)) {
            statement.rememberParameterTypes(types);
            parameterBytes += types.length;
        }
    }

    private boolean reserve(long moreBytes) {
        return memory.resize(SessionMemory.Use.STATEMENT_NAMES, count * NAME_BYTES + parameterBytes + moreBytes);
    }

    boolean hasRoomForText(int bytes) {
        return textBytes + bytes <= statements.maxSessionBytes();
    }

    @Nullable
    ClientStatement get(String name) {
        return names.get(name);
    }

    /** Whether a statement exists that cannot be prepared on another server connection. */
    boolean anyUncarried() {
        return uncarried > 0;
    }

    void batchEnds() {
        batch++;
    }

    /** The answer on which the meaning of a name depends; empty if there is none, or it belongs to this batch. */
    Optional<Awaited> uncertain(String name) {
        Change last = changes.isEmpty() ? null : changes.get(name);
        return last == null || last.madeIn == batch ? Optional.empty() : Optional.of(last.answer);
    }

    /** The client prepares a statement. */
    ResponseQueue.Expected give(String name, ClientStatement statement, StatementCopies copies) {
        Change change = new Change(name, statement);
        change.give();
        count++;
        textBytes += statement.server.body().length;
        copies.remember(new StatementCopy(statement));
        return new Given(change, copies);
    }

    /** The client closes a statement, or ends it by SQL. */
    Taking take(String name, ClientStatement statement) {
        return new Taking(new Change(name, statement));
    }

    /**
     * DISCARD ALL or DEALLOCATE ALL has run.
     *
     * @return the statements that the client has prepared later in the same pipeline, which have no answer yet
     */
    Set<ServerStatement> clear() {
        Set<ClientStatement> unanswered =
                changes.values().stream().map(change -> change.statement).collect(Collectors.toSet());
        forget(statement -> !unanswered.contains(statement));
        return names.values().stream().map(statement -> statement.server).collect(Collectors.toSet());
    }

    /** The client is gone. */
    void end() {
        forget(any -> true);
        leaving.forEach(this::release);
        leaving.clear();
    }

    private void forget(Predicate<ClientStatement> which) {
        names.values().removeIf(statement -> {
            boolean gone = which.test(statement);
            if (gone) {
                uncarried -= statement.carried ? 0 : 1;
                release(statement);
            }
            return gone;
        });
    }

    private void release(ClientStatement statement) {
        count--;
        textBytes -= statement.server.body().length;
        parameterBytes -= statement.parameterBytes();
        reserve(0);
        statements.release(statement.server);
    }

    private final class Given extends ResponseQueue.Expected {
        private final Change change;
        private final StatementCopies copies;

        Given(Change change, StatementCopies copies) {
            super(ResponseQueue.Kind.PARSE, false);
            this.change = change;
            this.copies = copies;
        }

        @Override
        protected void answered() {
            change.finish();
        }

        @Override
        protected void undone() {
            copies.forget(change.statement.server);
            if (names.get(change.name) == change.statement) {
                change.take();
                release(change.statement);
            }
            change.finish();
        }
    }

    /** Takes a name away, and gives it back if the request fails, as it does in a failed transaction. */
    final class Taking {
        private final Change change;

        private Taking(Change change) {
            this.change = change;
            change.take();
            leaving.add(change.statement);
        }

        /** Returns the expected answer to the message that takes the name. */
        ResponseQueue.Expected by(ResponseQueue.Kind kind) {
            return new ResponseQueue.Expected(kind, false) {
                @Override
                protected void failed() {
                    fail();
                }

                @Override
                protected void undone() {
                    fail();
                }

                @Override
                protected void answered() {
                    succeed();
                }
            };
        }

        void fail() {
            if (leaving.remove(change.statement)) {
                change.giveBack();
            }
        }

        /** It has no effect after {@link #fail}. */
        void succeed() {
            if (leaving.remove(change.statement)) {
                release(change.statement);
                change.finish();
            }
        }
    }
}
