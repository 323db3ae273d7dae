package io.spg99.gateway.frontend;

import static io.spg99.pgwire.PlainRequests.string;
import static io.spg99.pgwire.PlainRequests.stringEnd;

import io.netty.buffer.ByteBuf;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.backend.SharedSessionData;
import io.spg99.gateway.replication.ReplicationCommands;
import io.spg99.gateway.replication.ReplicationCommands.Activity;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.ClientStatement;
import io.spg99.gateway.session.RestorationStep;
import io.spg99.gateway.session.SessionMemory;
import io.spg99.pgwire.BackendStream;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.FrontendReader;
import io.spg99.pgwire.PlainRequests;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.RequestTracker;
import io.spg99.pgwire.ResponseQueue;
import io.spg99.pgwire.SqlEffects;
import io.spg99.pgwire.SqlError;
import io.spg99.pgwire.SqlScanner;
import io.spg99.pgwire.TransactionControl;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a client's messages to the server connection that its session has. This class finds the messages, records
 * which answers they will get, and notes their {@link TransactionEffects}. {@link PreparedStatements} rewrites the
 * messages that name a statement; all other bytes are forwarded as they came.
 */
final class ClientRequests {

    /** Why {@link #forward} stopped. */
    enum Outcome {
        /** Everything is forwarded, or the rest is not a whole message yet. */
        DONE,
        /** The next message needs a server connection. */
        WANTS_SERVER,
        /** A statement of SQL's PREPARE must first be prepared again; see {@link #unprepared}. */
        WANTS_STATEMENT,
        /** An answer must arrive first (see {@link #blocked}), or the backend must read what it was sent. */
        BLOCKED,
        /** The client has sent Terminate. */
        TERMINATED,
        /** The client has violated the protocol; see {@link #error}. */
        MALFORMED
    }

    /** The statements that a client may still run after its role was dropped. */
    private static final Pattern LEAVES_ROLE = Pattern.compile(
            "\\s*(?:RESET\\s+(?:ROLE|ALL)|SET\\s+(?:SESSION\\s+)?ROLE\\b.*|DISCARD\\s+ALL)[\\s;]*",
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    private static final ResponseQueue.Expected OWN_QUERY = new ResponseQueue.Expected(ResponseQueue.Kind.QUERY, true);

    private final CarriedSession carried;
    private final SessionMemory memory;
    /** Nothing is rewritten for a dedicated session. */
    private final SessionState session;

    /** The client may send replication commands, which must be checked. */
    private final boolean replicates;

    private final RequestTracker tracker;
    private final ResponseQueue responses;
    private final BackendStream answers;

    private final FrontendReader reader = new FrontendReader();
    private final SqlScanner scanner = new SqlScanner();
    private final RequestCursor message = new RequestCursor();
    private final PlainRequests plainRequests;
    private final PreparedStatements statements;
    private final TransactionEffects effects = new TransactionEffects();

    private Optional<RestorationStep> unprepared = Optional.empty();
    private @Nullable SqlError error;
    /** The statement name of the last Parse, for one that arrives in parts. */
    private String parseName = "";
    /** What the last query of a replication connection does. */
    private Activity activity = Activity.OTHER;

    ClientRequests(
            SharedSessionData shared,
            String role,
            int preparedPerServer,
            CarriedSession carried,
            SessionMemory memory,
            SessionState session,
            boolean replicates,
            RequestTracker tracker,
            ResponseQueue responses,
            BackendStream answers) {
        this.carried = carried;
        this.memory = memory;
        this.session = session;
        this.replicates = replicates;
        this.tracker = tracker;
        this.responses = responses;
        this.answers = answers;
        plainRequests = new PlainRequests(reader, tracker, responses);
        statements = new PreparedStatements(message, responses, shared.statements(), role, memory, preparedPerServer);
    }

    PreparedStatements statements() {
        return statements;
    }

    TransactionEffects effects() {
        return effects;
    }

    Activity activity() {
        return activity;
    }

    /** Whether the open transaction has called pg_export_snapshot, as far as its text tells. */
    boolean hasExportedSnapshot() {
        return effects.any(SqlEffects.EXPORTS_SNAPSHOT) && !beginsTransaction();
    }

    /** Whether only a part of a message has been forwarded. */
    boolean midMessage() {
        return reader.midMessage();
    }

    /** Whether forwarding waits for an answer of the backend. */
    boolean blocked() {
        return statements.blocked() || responses.full();
    }

    /** Whether everything that was forwarded is complete and answered. */
    boolean allAnswered() {
        return !responses.inFlight() && !reader.midMessage();
    }

    RestorationStep unprepared() {
        return unprepared.orElseThrow();
    }

    SqlError error() {
        return error == null ? SqlError.protocolViolation("invalid message") : error;
    }

    /** Whether the first of these messages does nothing but change or reset the role. */
    static boolean leavesRole(@Nullable ByteBuf in) {
        if (in == null || in.readableBytes() <= Protocol.HEADER_BYTES) {
            return false;
        }
        int end = in.writerIndex();
        int text = in.readerIndex() + Protocol.HEADER_BYTES;
        if (in.getByte(in.readerIndex()) == Protocol.PARSE) {
            text = Math.min(stringEnd(in, text, end) + 1, end);
        }
        return LEAVES_ROLE.matcher(string(in, text, stringEnd(in, text, end))).matches();
    }

    // ---- framing

    /** Forwards as much of the readable bytes as it can, and consumes what it has dealt with. */
    Outcome forward(ByteBuf in, @Nullable ServerConnection server) {
        // The meaning of a text depends on settings, which are unknown while the transaction may have changed them.
        Optional<String> parsing = effects.any(SqlEffects.ANY_SETTING)
                ? Optional.empty()
                : Optional.of(carried.settings().parsing());
        if (server != null) {
            message.open(in, server);
        }
        int index = in.readerIndex();
        Outcome outcome = Outcome.DONE;
        while (outcome == Outcome.DONE) {
            FrontendReader.Unit unit = reader.next(in, index);
            if (unit == FrontendReader.Unit.NEED_MORE) {
                if (mayHold(in.writerIndex() - index)) {
                    break;
                }
                reader.giveInParts();
                continue;
            }
            if (unit == FrontendReader.Unit.MALFORMED) {
                error = reader.error();
                outcome = Outcome.MALFORMED;
                break;
            }
            int end = index + reader.length();
            if (server == null) {
                outcome = withoutServer(unit);
            } else if (responses.full() || !server.isWritable()) {
                // A short Bind can cause a long Parse, so the size of the input does not limit what is written.
                outcome = Outcome.BLOCKED;
            } else if (replicates && reader.type() == Protocol.QUERY && unit != FrontendReader.Unit.PART) {
                outcome = onReplicationQuery(unit, in, index);
            } else if (session.dedicated()) {
                outcome = onDedicated(unit, in, index);
            } else if (!skippedByBackend()) {
                message.moveTo(index, end);
                if (carried.sequencesMissingOn(server.state())) {
                    sendSequences(server);
                }
                outcome = unit == FrontendReader.Unit.PART
                        ? onPart()
                        : onMessage(unit == FrontendReader.Unit.MESSAGE, parsing);
            }
            if (outcome == Outcome.DONE) {
                reader.advance();
                index = end;
            }
        }
        if (server != null) {
            message.close(index);
        }
        in.readerIndex(index);
        return outcome;
    }

    /** Whether the session may keep these bytes of an incomplete message, and wait for the rest. */
    private boolean mayHold(int bytes) {
        boolean large = bytes > FrontendReader.MAX_WHOLE;
        return memory.resize(SessionMemory.Use.PARTIAL_PARSE, large ? FrontendReader.MAX_WHOLE_PARSE : 0);
    }

    /** The query goes out together with the client's first request, so it costs no round trip. */
    private void sendSequences(ServerConnection server) {
        String order = carried.giveSequencesTo(server.state());
        ByteBuf query = message.allocate(order.length() + 16);
        ClientMessages.query(query, order);
        message.insert(query);
        responses.add(OWN_QUERY);
        server.statements().forgetUnnamed();
    }

    /** Drops what is left of a failed COPY, as PostgreSQL does. */
    private Outcome withoutServer(FrontendReader.Unit unit) {
        byte type = reader.type();
        if (unit == FrontendReader.Unit.PART
                || type == Protocol.COPY_DATA
                || type == Protocol.COPY_DONE
                || type == Protocol.COPY_FAIL) {
            return Outcome.DONE;
        }
        return type == Protocol.TERMINATE ? Outcome.TERMINATED : Outcome.WANTS_SERVER;
    }

    /** After an error the backend ignores everything up to the next Sync, so such a message changes nothing. */
    private boolean skippedByBackend() {
        return responses.skipping() && reader.type() != Protocol.SYNC && reader.type() != Protocol.TERMINATE;
    }

    // ---- messages

    /** Of the effects, only an exported snapshot matters, because the session never leaves its server connection. */
    private Outcome onDedicated(FrontendReader.Unit unit, ByteBuf in, int index) {
        if (beginsTransaction()) {
            effects.transactionEnded();
        }
        plainRequests.read(unit, in, index);
        effects.add(plainRequests.effects() & SqlEffects.EXPORTS_SNAPSHOT);
        return tracker.terminated() ? Outcome.TERMINATED : Outcome.DONE;
    }

    private Outcome onReplicationQuery(FrontendReader.Unit unit, ByteBuf in, int index) {
        String head = string(
                in, index + Protocol.HEADER_BYTES, index + Math.min(reader.length(), ReplicationCommands.HEAD_BYTES));
        error = ReplicationCommands.refusal(head).orElse(null);
        activity = error == null ? ReplicationCommands.activity(head) : Activity.OTHER;
        if (error != null) {
            if (unit != FrontendReader.Unit.MESSAGE || head.isEmpty()) {
                return Outcome.MALFORMED;
            }
            // With this first byte the query is a syntax error, so PostgreSQL fails it in order and keeps the session.
            in.setByte(index + Protocol.HEADER_BYTES, ')');
            responses.add(answeredWith(error));
        } else if (unit == FrontendReader.Unit.MESSAGE && !ReplicationCommands.isSql(head)) {
            // The tracker is not told, because it would report the end of a stream as a commit of unknown outcome.
            responses.add(new ResponseQueue.Expected(ResponseQueue.Kind.QUERY, false) {
                @Override
                protected void failed() {
                    activity = Activity.OTHER;
                }
            });
        } else {
            plainRequests.read(unit, in, index);
        }
        return Outcome.DONE;
    }

    private static ResponseQueue.Expected answeredWith(SqlError refusal) {
        return new ResponseQueue.Expected(ResponseQueue.Kind.QUERY, false) {
            @Override
            protected SqlError replacement() {
                return refusal;
            }
        };
    }

    /** Handles a further part of a large message. */
    private Outcome onPart() {
        byte type = reader.type();
        if (type == Protocol.QUERY || type == Protocol.PARSE) {
            message.scan(message.start(), scanner);
            if (reader.ends()) {
                scanner.end();
                effects.add(scanner.effects());
                if (type == Protocol.QUERY) {
                    tracker.query(scanner.verdict());
                } else {
                    tracker.parse(parseName, scanner.verdict());
                }
            }
        }
        return Outcome.DONE;
    }

    /** @param whole false for the first part of a large message */
    private Outcome onMessage(boolean whole, Optional<String> parsing) {
        return switch (reader.type()) {
            case Protocol.QUERY -> onQuery(whole);
            case Protocol.PARSE -> onParse(whole, parsing);
            case Protocol.BIND -> onBind();
            case Protocol.DESCRIBE -> statements.describe() ? Outcome.DONE : Outcome.BLOCKED;
            case Protocol.CLOSE -> statements.close() ? Outcome.DONE : Outcome.BLOCKED;
            default -> onOtherMessage();
        };
    }

    private Outcome onOtherMessage() {
        switch (reader.type()) {
            case Protocol.EXECUTE -> {
                responses.add(ResponseQueue.Kind.EXECUTE);
                tracker.execute();
            }
            case Protocol.SYNC -> {
                statements.batchEnds();
                responses.add(ResponseQueue.Kind.SYNC);
            }
            case Protocol.FUNCTION_CALL -> {
                statements.batchEnds();
                responses.add(ResponseQueue.Kind.FUNCTION);
                effects.add(SqlEffects.OPAQUE);
                tracker.functionCall();
            }
            case Protocol.COPY_DONE, Protocol.COPY_FAIL -> responses.add(ResponseQueue.Kind.COPY_END);
            case Protocol.TERMINATE -> {
                tracker.terminate();
                return Outcome.TERMINATED;
            }
            default -> {}
        }
        return Outcome.DONE;
    }

    private Outcome onQuery(boolean whole) {
        int text = message.body();
        scanner.reset();
        message.scan(text, scanner);
        if (whole) {
            scanner.end();
            if (needsUnprepared(text)) {
                return Outcome.WANTS_STATEMENT;
            }
            if ((scanner.effects() & SqlEffects.PREPARE) != 0) {
                String name = statements.deallocatedName(text);
                if (statements.blockIfUncertain(name)) {
                    return Outcome.BLOCKED;
                }
                ClientStatement dropped = statements.findNamed(name);
                if (dropped != null) {
                    statements.deallocateByQuery(name, dropped);
                    tracker.query(TransactionControl.OTHER);
                    return Outcome.DONE;
                }
            }
            effects.add(scanner.effects());
            tracker.query(scanner.verdict());
        }
        responses.add(ResponseQueue.Kind.QUERY);
        statements.simpleQuery();
        return Outcome.DONE;
    }

    private Outcome onParse(boolean whole, Optional<String> parsing) {
        int nameEnd = message.stringEnd(message.body());
        String name = message.name(message.body(), nameEnd);
        if (statements.blockIfUncertain(name)) {
            return Outcome.BLOCKED;
        }
        ClientStatement existing = statements.findNamed(name);
        if (existing != null) {
            return statements.parseDuplicate(existing, nameEnd) ? Outcome.DONE : Outcome.BLOCKED;
        }
        int text = message.after(nameEnd);
        scanner.reset();
        message.scan(text, scanner);
        parseName = name;
        if (!whole) {
            statements.parseLarge(name, nameEnd);
            return Outcome.DONE;
        }
        scanner.end();
        if (needsUnprepared(text)) {
            return Outcome.WANTS_STATEMENT;
        }
        if (name.isEmpty() && (scanner.effects() & SqlEffects.PREPARE) != 0) {
            String droppedName = statements.deallocatedName(text);
            if (statements.blockIfUncertain(droppedName)) {
                return Outcome.BLOCKED;
            }
            ClientStatement dropped = statements.findNamed(droppedName);
            if (dropped != null) {
                statements.deallocateByParse(droppedName, dropped, text);
                tracker.parse("", TransactionControl.OTHER);
                return Outcome.DONE;
            }
        }
        if (!name.isEmpty() && !statements.hasRoomForName()) {
            statements.refuseParse();
            return Outcome.DONE;
        }
        tracker.parse(name, scanner.verdict());
        statements.parse(name, nameEnd, scanner.effects(), parsing);
        return Outcome.DONE;
    }

    private Outcome onBind() {
        int nameStart = message.after(message.stringEnd(message.body()));
        int nameEnd = message.stringEnd(nameStart);
        if (nameEnd == message.end()) {
            error = SqlError.protocolViolation("invalid string in message");
            return Outcome.MALFORMED;
        }
        String name = message.name(nameStart, nameEnd);
        if (statements.blockIfUncertain(name)) {
            return Outcome.BLOCKED;
        }
        ClientStatement statement = statements.find(name);
        if (statement == null) {
            // It may be a statement of SQL's PREPARE. If it is not, PostgreSQL reports that it is missing.
            effects.add(SqlEffects.OPAQUE);
            statements.bindUnknown();
            tracker.bind(name);
            return Outcome.DONE;
        }
        if (!statements.ensurePrepared(statement)) {
            return Outcome.BLOCKED;
        }
        effects.add(statement.server.effects());
        tracker.bind(name);
        statements.bind(statement, nameStart, nameEnd);
        return Outcome.DONE;
    }

    // ---- what must happen before a statement runs

    /** @return whether the SQL needs a statement of SQL's PREPARE that could not be restored on this connection */
    private boolean needsUnprepared(int text) {
        if (!carried.hasUnprepared() || !beginsTransaction()) {
            return false;
        }
        unprepared = Optional.empty();
        SqlScanner uses = new SqlScanner(use -> unprepared = unprepared.or(() -> carried.stepBefore(use)));
        message.scan(text, uses);
        uses.end();
        return unprepared.isPresent();
    }

    /** Whether the next request would begin a transaction. */
    boolean beginsTransaction() {
        return allAnswered() && (answers.status() == 0 || answers.status() == Protocol.STATUS_IDLE);
    }
}
