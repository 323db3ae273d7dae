package io.spg99.gateway.server;

import static io.spg99.gateway.wire.PlainRequests.string;
import static io.spg99.gateway.wire.PlainRequests.stringEnd;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.ClientStatement;
import io.spg99.gateway.session.ServerStatement;
import io.spg99.gateway.session.Step;
import io.spg99.gateway.wire.BackendStream;
import io.spg99.gateway.wire.ClientMessages;
import io.spg99.gateway.wire.Effects;
import io.spg99.gateway.wire.FrontendReader;
import io.spg99.gateway.wire.PlainRequests;
import io.spg99.gateway.wire.Protocol;
import io.spg99.gateway.wire.RequestTracker;
import io.spg99.gateway.wire.ResponseQueue;
import io.spg99.gateway.wire.SqlError;
import io.spg99.gateway.wire.SqlScanner;
import io.spg99.gateway.wire.Statement;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a client sends, on its way to whichever server connection it has: reads it, gives prepared statements the names that
 * server connections know them by, puts in what a server connection lacks, and notes what a transaction may leave behind.
 * Bytes that need no change are passed on as they came.
 */
final class ClientRequests {

    /** How far {@link #forward} came. */
    enum Outcome {
        /** All is passed on, or the rest is no whole message yet. */
        DONE,
        /** A message is there that needs a server connection. */
        WANTS_SERVER,
        /** What was last taken from sequences there has to be forgotten first. */
        WANTS_SEQUENCES_FORGOTTEN,
        /** A statement of SQL's PREPARE has to be tried again first; ask {@link #unprepared}. */
        WANTS_STATEMENT,
        /** An answer has to come first; ask {@link #blocked}. */
        BLOCKED,
        TERMINATED,
        /** Not the protocol; ask {@link #error}. */
        MALFORMED
    }

    /** A text without a name is kept up to this size, in case it is needed on another server connection. */
    private static final int MAX_UNNAMED = 65_536;

    private static final byte[] NO_STATEMENT = (ServerStatement.PREFIX + "none").getBytes(StandardCharsets.US_ASCII);
    private static final byte[] UNNAMED = new byte[0];

    /** Of a Parse, behind the name: the end of its text, and no types. */
    private static final byte[] EMPTY_TEXT = new byte[3];

    private static final SqlError STALE =
            new SqlError("0A000", "cached plan must not change result type", "", "RevalidateCachedQuery");

    /** SQL that ends one prepared statement; drivers whose protocol layer has no Close do it so. */
    private static final Pattern DEALLOCATE = Pattern.compile(
            "\\s*DEALLOCATE\\s+(?:PREPARE\\s+)?(?:\"((?:[^\"]|\"\")+)\"|([a-z_][a-z0-9_$]*))\\s*;?\\s*",
            Pattern.CASE_INSENSITIVE);

    /** What a client whose role is gone may still do. */
    private static final Pattern LEAVES_ROLE = Pattern.compile(
            "\\s*(?:RESET\\s+(?:ROLE|ALL)|SET\\s+(?:SESSION\\s+)?ROLE\\b.*|DISCARD\\s+ALL)[\\s;]*",
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    /** What may be the name of a parameter that no module has defined. */
    private static final Pattern CUSTOM_NAME =
            Pattern.compile("[A-Za-z_][A-Za-z0-9_$]*(?:\\.[A-Za-z_][A-Za-z0-9_$]*)+");

    /** Of a message, looked through for such names. */
    private static final int MAX_SEARCHED = 65_536;

    private final ServerPool pool;
    private final CarriedSession carried;
    /** Passes everything as it is: the server connection is the client's alone. */
    private final boolean plain;

    private final FrontendReader reader = new FrontendReader();
    private final RequestTracker tracker;
    private final ResponseQueue responses;
    private final BackendStream answers;
    private final SqlScanner scanner = new SqlScanner();
    private final PlainRequests plainRequests;

    private final StatementNames names;
    private @Nullable ClientStatement unnamed;
    /** The one bound last: drivers describe the portal right after, and remember the answer. */
    private @Nullable ClientStatement bound;

    /** Bits of {@link Effects} of the transaction under way. */
    private int effects;

    private boolean readsSequences;
    /** Parameters may have been set that nobody can ask for. */
    private boolean namesLost;

    private StatementNames.@Nullable Awaited blockedOn;
    private Optional<Step> unprepared = Optional.empty();
    /** What the unit under way is. */
    private @Nullable SqlError error;
    /** From here on the bytes go on as they are. */
    private int runStart;

    private String messageName = "";

    ClientRequests(
            ServerPool pool,
            CarriedSession carried,
            boolean plain,
            RequestTracker tracker,
            ResponseQueue responses,
            BackendStream answers) {
        this.pool = pool;
        this.carried = carried;
        this.answers = answers;
        this.plain = plain;
        this.tracker = tracker;
        this.responses = responses;
        names = new StatementNames(pool.sharedData().statements());
        plainRequests = new PlainRequests(reader, tracker, responses);
    }

    // ---- what is asked by the session

    /** A message has been passed on in part. */
    boolean midMessage() {
        return reader.midMessage();
    }

    boolean blocked() {
        StatementNames.Awaited awaited = blockedOn;
        return awaited != null && !awaited.finished();
    }

    Step unprepared() {
        return unprepared.orElseThrow();
    }

    SqlError error() {
        return error == null ? SqlError.protocolViolation("invalid message") : error;
    }

    /** Nothing of the client's is under way in the server connection. */
    boolean quiet() {
        return !responses.inFlight() && !reader.midMessage();
    }

    int effects() {
        return effects;
    }

    /** Sequences are read outside of transaction blocks. */
    boolean readsSequences() {
        return readsSequences;
    }

    /** Parameters may have been set that nobody can ask for. */
    boolean namesLost() {
        return namesLost;
    }

    /** There is a statement that can be prepared nowhere else. */
    boolean holdsStatements() {
        ClientStatement last = unnamed;
        return names.hold() || (last != null && !last.carried);
    }

    void transactionEnded() {
        effects = 0;
    }

    /**
     * DISCARD ALL or DEALLOCATE ALL has run.
     *
     * @return statements that were prepared behind it, in the same pipeline
     */
    Set<ServerStatement> statementsGone() {
        return names.clear();
    }

    /** The client is gone. */
    void end() {
        names.end();
    }

    /** The first of these messages has no other purpose than to be somebody else. */
    boolean leavesRole(@Nullable ByteBuf in) {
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

    // ---- passing on

    /**
     * Passes on what is readable, as far as it can; consumes what it has dealt with.
     *
     * @param parsing what the meaning of a text depends on, empty if that is not known at the moment
     */
    Outcome forward(ByteBuf in, @Nullable ServerConnection server, Optional<String> parsing) {
        runStart = in.readerIndex();
        int index = runStart;
        Outcome outcome = Outcome.DONE;
        while (outcome == Outcome.DONE) {
            FrontendReader.Unit unit = reader.next(in, index);
            if (unit == FrontendReader.Unit.NEED_MORE) {
                break;
            }
            if (unit == FrontendReader.Unit.MALFORMED) {
                error = reader.error();
                outcome = Outcome.MALFORMED;
                break;
            }
            int end = index + reader.length();
            if (server == null) {
                if (ignoredWithoutServer(unit)) {
                    reader.advance();
                    index = end;
                    runStart = end;
                    continue;
                }
                outcome = reader.type() == Protocol.TERMINATE ? Outcome.TERMINATED : Outcome.WANTS_SERVER;
                break;
            }
            if (plain) {
                outcome = onPlain(unit, in, index);
            } else if (!isPassedOver()) {
                outcome = unit == FrontendReader.Unit.PART
                        ? onPart(in, index)
                        : onMessage(unit, in, index, server, parsing);
            }
            if (outcome == Outcome.DONE) {
                reader.advance();
                index = end;
            }
        }
        if (server != null) {
            flushRun(in, index, server);
        }
        in.readerIndex(index);
        return outcome;
    }

    /** The backend does not look at it, so it changes nothing. */
    private boolean isPassedOver() {
        return responses.skipping() && reader.type() != Protocol.SYNC && reader.type() != Protocol.TERMINATE;
    }

    /** As PostgreSQL does: what is left of a COPY that has failed. */
    private boolean ignoredWithoutServer(FrontendReader.Unit unit) {
        return unit == FrontendReader.Unit.PART
                || reader.type() == Protocol.COPY_DATA
                || reader.type() == Protocol.COPY_DONE
                || reader.type() == Protocol.COPY_FAIL;
    }

    private void flushRun(ByteBuf in, int to, ServerConnection server) {
        if (to > runStart) {
            server.backend().write(in.retainedSlice(runStart, to - runStart));
            runStart = to;
        }
    }

    private void put(ByteBuf in, int unit, ServerConnection server, ByteBuf message) {
        flushRun(in, unit, server);
        server.backend().write(message);
    }

    /** Passes a message on with another name in the place of the client's. */
    private void rename(ByteBuf in, int unit, int from, int to, byte[] name, ServerConnection server) {
        ByteBuf head = PooledByteBufAllocator.DEFAULT.buffer(from - unit + name.length);
        head.writeByte(in.getByte(unit))
                .writeInt(in.getInt(unit + 1) - (to - from) + name.length)
                .writeBytes(in, unit + Protocol.HEADER_BYTES, from - unit - Protocol.HEADER_BYTES)
                .writeBytes(name);
        put(in, unit, server, head);
        runStart = to;
    }

    // ---- reading

    private Outcome onPlain(FrontendReader.Unit unit, ByteBuf in, int index) {
        plainRequests.read(unit, in, index);
        return tracker.terminated() ? Outcome.TERMINATED : Outcome.DONE;
    }

    /** Up to the zero that ends it, if that is there; more than one text is never in a message. */
    private void scanText(ByteBuf in, int from, int end) {
        int zero = stringEnd(in, from, end);
        scanner.scan(in, from, zero - from);
    }

    private Outcome onPart(ByteBuf in, int index) {
        byte type = reader.type();
        if (type == Protocol.QUERY || type == Protocol.PARSE) {
            scanText(in, index, index + reader.length());
            if (reader.ends()) {
                scanner.end();
                effects |= scanner.effects();
                if (type == Protocol.QUERY) {
                    tracker.query(scanner.verdict());
                } else {
                    tracker.parse(messageName, scanner.verdict());
                }
            }
        }
        return Outcome.DONE;
    }

    private Outcome onMessage(
            FrontendReader.Unit unit, ByteBuf in, int index, ServerConnection server, Optional<String> parsing) {
        boolean whole = unit == FrontendReader.Unit.MESSAGE;
        int body = index + Protocol.HEADER_BYTES;
        int end = index + reader.length();
        switch (reader.type()) {
            case Protocol.QUERY -> {
                return onQuery(in, index, end, whole, server);
            }
            case Protocol.PARSE -> {
                return onParse(in, index, end, whole, server, parsing);
            }
            case Protocol.BIND -> {
                return onBind(in, index, end, server);
            }
            case Protocol.DESCRIBE -> {
                return onDescribe(in, index, end, server);
            }
            case Protocol.CLOSE -> {
                return onClose(in, index, body, end, server);
            }
            case Protocol.EXECUTE -> {
                responses.add(ResponseQueue.Kind.EXECUTE);
                tracker.execute();
            }
            case Protocol.SYNC -> {
                names.batchEnds();
                responses.add(ResponseQueue.Kind.SYNC);
            }
            case Protocol.FUNCTION_CALL -> {
                names.batchEnds();
                responses.add(ResponseQueue.Kind.FUNCTION);
                effects |= Effects.OPAQUE;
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

    /** What a statement that is about to run may leave behind. Notes what parameters it may set, for a backend that does not report. */
    private void note(int statementEffects, ByteBuf in, int from, int end, ServerConnection server) {
        effects |= statementEffects;
        noteNames(statementEffects, in, from, end, server);
    }

    private void noteNames(int statementEffects, ByteBuf in, int from, int end, ServerConnection server) {
        if ((statementEffects & Effects.ANY_SETTING) != 0 && !server.state().reports()) {
            CUSTOM_NAME
                    .matcher(string(in, from, Math.min(end, from + MAX_SEARCHED)))
                    .results()
                    .forEach(name -> namesLost |= !pool.sharedData()
                            .values()
                            .addCustomName(name.group().toLowerCase(Locale.ROOT)));
        }
    }

    /** @return whether it has to wait until the values of another session are forgotten */
    private boolean readsForeignSequences(int statementEffects, ServerConnection server) {
        if ((statementEffects & Effects.SEQUENCE) == 0 || server.state().reports()) {
            return false;
        }
        pool.sharedData().markSequencesRead();
        boolean alone = alone();
        readsSequences |= alone;
        return alone && !server.ownSequences();
    }

    private Outcome onQuery(ByteBuf in, int index, int end, boolean whole, ServerConnection server) {
        scanner.reset();
        int body = index + Protocol.HEADER_BYTES;
        scanText(in, body, end);
        if (whole) {
            scanner.end();
            if (readsForeignSequences(scanner.effects(), server)) {
                return Outcome.WANTS_SEQUENCES_FORGOTTEN;
            }
            if (needsUnprepared(in, body, end)) {
                return Outcome.WANTS_STATEMENT;
            }
            if ((scanner.effects() & Effects.PREPARE) != 0) {
                String ended = deallocated(in, body, end).orElse("");
                if (isUncertain(ended)) {
                    return Outcome.BLOCKED;
                }
                ClientStatement statement = names.get(ended);
                if (statement != null) {
                    onDeallocate(in, index, end, ended, statement, server);
                    return Outcome.DONE;
                }
            }
            note(scanner.effects(), in, body, end, server);
            tracker.query(scanner.verdict());
        }
        names.batchEnds();
        responses.add(ResponseQueue.Kind.QUERY);
        // PostgreSQL drops the statement without a name.
        forgetUnnamed(server);
        return Outcome.DONE;
    }

    /** @return whether the text needs a statement of SQL's PREPARE that failed when the session was put up here */
    private boolean needsUnprepared(ByteBuf in, int from, int end) {
        if (carried.unprepared().isEmpty() || !alone()) {
            return false;
        }
        String text = new String(
                ByteBufUtil.getBytes(in, from, stringEnd(in, from, end) - from, false), StandardCharsets.UTF_8);
        unprepared = carried.unpreparedIn(text);
        return unprepared.isPresent();
    }

    /** It begins a transaction. */
    private boolean alone() {
        return quiet() && (answers.status() == 0 || answers.status() == Protocol.STATUS_IDLE);
    }

    private void forgetUnnamed(ServerConnection server) {
        unnamed = null;
        server.forgetUnnamed();
    }

    // ---- prepared statements

    private @Nullable ClientStatement statement(String name) {
        return name.isEmpty() ? unnamed : names.get(name);
    }

    /** @return whether an answer has to come first */
    private boolean isUncertain(String name) {
        Optional<StatementNames.Awaited> answer = names.uncertain(name);
        answer.ifPresent(awaited -> blockedOn = awaited);
        return answer.isPresent();
    }

    private static byte[] serverName(ClientStatement statement) {
        return statement.unnamed ? UNNAMED : statement.server.name();
    }

    private Outcome onParse(
            ByteBuf in, int index, int end, boolean whole, ServerConnection server, Optional<String> parsing) {
        int nameStart = index + Protocol.HEADER_BYTES;
        int nameEnd = stringEnd(in, nameStart, end);
        String name = string(in, nameStart, nameEnd);
        if (isUncertain(name)) {
            return Outcome.BLOCKED;
        }
        ClientStatement known = name.isEmpty() ? null : names.get(name);
        if (known != null) {
            // PostgreSQL shall say that there is one.
            if (!ensure(known, in, index, server)) {
                return Outcome.BLOCKED;
            }
            responses.add(ResponseQueue.Kind.PARSE);
            rename(in, index, nameStart, nameEnd, serverName(known), server);
            return Outcome.DONE;
        }
        scanner.reset();
        int text = Math.min(nameEnd + 1, end);
        scanText(in, text, end);
        messageName = name;
        if (!whole) {
            ServerStatement large = pool.sharedData().statements().own(UNNAMED, Effects.OPAQUE, Statement.COMMIT);
            prepare(in, index, nameStart, nameEnd, name, new ClientStatement(large, name.isEmpty(), false), server);
            return Outcome.DONE;
        }
        scanner.end();
        if (readsForeignSequences(scanner.effects(), server)) {
            return Outcome.WANTS_SEQUENCES_FORGOTTEN;
        }
        if (needsUnprepared(in, text, end)) {
            return Outcome.WANTS_STATEMENT;
        }
        if (name.isEmpty() && (scanner.effects() & Effects.PREPARE) != 0) {
            String ended = deallocated(in, text, end).orElse("");
            if (isUncertain(ended)) {
                return Outcome.BLOCKED;
            }
            ClientStatement statement = names.get(ended);
            if (statement != null) {
                onDeallocateParse(in, index, text, end, ended, statement, server);
                return Outcome.DONE;
            }
        }
        tracker.parse(name, scanner.verdict());
        int statementEffects = scanner.effects();
        noteNames(statementEffects, in, text, end, server);
        byte[] body = ByteBufUtil.getBytes(in, text, end - text, true);
        if (name.isEmpty()) {
            boolean carried = body.length <= MAX_UNNAMED;
            ServerStatement own =
                    pool.sharedData().statements().own(carried ? body : UNNAMED, statementEffects, scanner.verdict());
            prepare(in, index, nameStart, nameEnd, name, new ClientStatement(own, true, carried), server);
            return Outcome.DONE;
        }
        Optional<ServerStatement> shared = parsing.flatMap(
                key -> pool.sharedData().statements().acquire(body, key, statementEffects, scanner.verdict()));
        ClientStatement statement = shared.map(known2 -> new ClientStatement(known2, false, true))
                .orElseGet(() -> new ClientStatement(
                        pool.sharedData().statements().own(body, statementEffects, scanner.verdict()),
                        false,
                        parsing.isEmpty()));
        prepare(in, index, nameStart, nameEnd, name, statement, server);
        return Outcome.DONE;
    }

    /** Passes the Parse on. If the text is prepared there it is prepared anew, so that it means what it means now. */
    private void prepare(
            ByteBuf in,
            int index,
            int nameStart,
            int nameEnd,
            String name,
            ClientStatement statement,
            ServerConnection server) {
        if (statement.unnamed) {
            unnamed = statement;
            server.rememberUnnamed(statement);
            responses.add(new ParseUnnamed(statement, server, null));
            return;
        }
        // Also if it should not be there: what a client has done by SQL may have left it, and PostgreSQL would refuse a
        // second.
        closeOn(statement.server, in, index, server);
        closeEldest(in, index, server);
        responses.add(names.give(name, statement, server));
        rename(in, index, nameStart, nameEnd, statement.server.name(), server);
    }

    private void closeOn(ServerStatement statement, ByteBuf in, int index, ServerConnection server) {
        ByteBuf close = PooledByteBufAllocator.DEFAULT.buffer(64);
        ClientMessages.close(close, statement.name());
        put(in, index, server, close);
        responses.add(new OwnClose(server.has(statement) ? statement : null, server));
        server.forget(statement);
    }

    private void closeEldest(ByteBuf in, int index, ServerConnection server) {
        server.eldestBeyond(pool.gateway().settings().pool().preparedPerServer())
                .ifPresent(eldest -> closeOn(eldest, in, index, server));
    }

    /**
     * Sees to it that the statement is prepared on the server connection.
     *
     * @return false if an answer has to come first
     */
    private boolean ensure(ClientStatement statement, ByteBuf in, int index, ServerConnection server) {
        boolean there = statement.unnamed ? server.hasUnnamed(statement) : server.has(statement.server);
        if (there || statement.stale || !statement.carried) {
            return true;
        }
        ByteBuf own = PooledByteBufAllocator.DEFAULT.buffer(statement.server.body().length + 128);
        if (statement.unnamed) {
            server.rememberUnnamed(statement);
        } else {
            closeEldest(in, index, server);
            // It should not be there; if it is after all, this spares an error.
            ClientMessages.close(own, statement.server.name());
            server.remember(statement.server);
            responses.add(new OwnClose(null, server));
        }
        ClientMessages.parse(own, serverName(statement), statement.server.body());
        responses.add(new OwnParse(statement, server));
        OwnDescribe describe = null;
        if (statement.described != 0) {
            ClientMessages.describe(own, serverName(statement));
            ClientMessages.flush(own);
            describe = new OwnDescribe(statement);
            responses.add(describe);
        }
        put(in, index, server, own);
        if (describe == null) {
            return true;
        }
        blockedOn = describe.answer;
        return false;
    }

    private Outcome onBind(ByteBuf in, int index, int end, ServerConnection server) {
        int portalEnd = stringEnd(in, index + Protocol.HEADER_BYTES, end);
        int nameStart = Math.min(portalEnd + 1, end);
        int nameEnd = stringEnd(in, nameStart, end);
        if (nameEnd == end) {
            error = SqlError.protocolViolation("invalid string in message");
            return Outcome.MALFORMED;
        }
        String name = string(in, nameStart, nameEnd);
        if (isUncertain(name)) {
            return Outcome.BLOCKED;
        }
        ClientStatement statement = statement(name);
        if (statement == null) {
            // Perhaps one of SQL's PREPARE; else PostgreSQL shall say that there is none.
            effects |= Effects.OPAQUE;
            responses.add(ResponseQueue.Kind.BIND);
            tracker.bind(name);
            return Outcome.DONE;
        }
        if (readsForeignSequences(statement.server.effects(), server)) {
            return Outcome.WANTS_SEQUENCES_FORGOTTEN;
        }
        if (!ensure(statement, in, index, server)) {
            return Outcome.BLOCKED;
        }
        // Names may be among the values.
        note(statement.server.effects(), in, nameEnd, end, server);
        tracker.bind(name);
        bound = statement;
        if (statement.stale) {
            responses.add(new StaleBind());
            rename(in, index, nameStart, nameEnd, NO_STATEMENT, server);
        } else {
            responses.add(ResponseQueue.Kind.BIND);
            if (!statement.unnamed) {
                rename(in, index, nameStart, nameEnd, statement.server.name(), server);
            }
        }
        return Outcome.DONE;
    }

    private Outcome onDescribe(ByteBuf in, int index, int end, ServerConnection server) {
        int kind = index + Protocol.HEADER_BYTES;
        if (kind >= end || in.getByte(kind) != 'S') {
            ClientStatement ofPortal = bound;
            if (ofPortal != null && ofPortal.described == 0) {
                responses.add(new ClientDescribe(ResponseQueue.Kind.DESCRIBE_PORTAL, ofPortal));
            } else {
                responses.add(ResponseQueue.Kind.DESCRIBE_PORTAL);
            }
            return Outcome.DONE;
        }
        int nameEnd = stringEnd(in, kind + 1, end);
        String name = string(in, kind + 1, nameEnd);
        if (isUncertain(name)) {
            return Outcome.BLOCKED;
        }
        ClientStatement statement = statement(name);
        if (statement == null) {
            responses.add(ResponseQueue.Kind.DESCRIBE_STATEMENT);
        } else {
            if (!ensure(statement, in, index, server)) {
                return Outcome.BLOCKED;
            }
            responses.add(new ClientDescribe(ResponseQueue.Kind.DESCRIBE_STATEMENT, statement));
            if (!statement.unnamed) {
                rename(in, index, kind + 1, nameEnd, statement.server.name(), server);
            }
        }
        return Outcome.DONE;
    }

    private Outcome onClose(ByteBuf in, int index, int kind, int end, ServerConnection server) {
        String name = kind < end && in.getByte(kind) == 'S' ? string(in, kind + 1, stringEnd(in, kind + 1, end)) : "";
        if (isUncertain(name)) {
            return Outcome.BLOCKED;
        }
        ClientStatement statement = names.get(name);
        if (statement != null) {
            // Others may use it: only the client's name goes.
            responses.add(names.take(name, statement).by(ResponseQueue.Kind.CLOSE));
            rename(in, index, kind + 1, stringEnd(in, kind + 1, end), NO_STATEMENT, server);
            return Outcome.DONE;
        }
        responses.add(ResponseQueue.Kind.CLOSE);
        if (kind < end && in.getByte(kind) == 'S' && name.isEmpty()) {
            forgetUnnamed(server);
        }
        return Outcome.DONE;
    }

    // ---- DEALLOCATE of a statement of the protocol

    /** The name that a text ends; empty if it does something else. */
    private static Optional<String> deallocated(ByteBuf in, int from, int end) {
        String text = string(in, from, stringEnd(in, from, end));
        Matcher matcher = DEALLOCATE.matcher(text);
        if (!matcher.matches()) {
            return Optional.empty();
        }
        String quoted = matcher.group(1);
        return Optional.of(
                quoted != null ? quoted.replace("\"\"", "\"") : matcher.group(2).toLowerCase(Locale.ROOT));
    }

    private static String deallocate(ClientStatement statement) {
        return "DEALLOCATE \"" + new String(statement.server.name(), StandardCharsets.US_ASCII) + '"';
    }

    /** DEALLOCATE wants something to end. An empty text can be prepared in any transaction, also in one that has failed. */
    private void putUpEmpty(ClientStatement statement, ByteBuf in, int index, ServerConnection server) {
        if (!server.has(statement.server)) {
            ByteBuf own = PooledByteBufAllocator.DEFAULT.buffer(64);
            ClientMessages.close(own, statement.server.name());
            ClientMessages.parse(own, statement.server.name(), EMPTY_TEXT);
            responses.add(new OwnClose(null, server));
            responses.add(new ResponseQueue.Expected(ResponseQueue.Kind.PARSE, true));
            put(in, index, server, own);
        }
    }

    private void onDeallocate(
            ByteBuf in, int index, int end, String name, ClientStatement statement, ServerConnection server) {
        putUpEmpty(statement, in, index, server);
        ByteBuf query = PooledByteBufAllocator.DEFAULT.buffer(64);
        ClientMessages.query(query, deallocate(statement));
        put(in, index, server, query);
        runStart = end;
        server.forget(statement.server);
        responses.add(names.take(name, statement).by(ResponseQueue.Kind.QUERY));
        names.batchEnds();
        tracker.query(Statement.OTHER);
        forgetUnnamed(server);
    }

    private void onDeallocateParse(
            ByteBuf in, int index, int text, int end, String name, ClientStatement ended, ServerConnection server) {
        putUpEmpty(ended, in, index, server);
        int textEnd = stringEnd(in, text, end);
        byte[] types = ByteBufUtil.getBytes(in, textEnd, end - textEnd, true);
        byte[] sql = deallocate(ended).getBytes(StandardCharsets.US_ASCII);
        byte[] body = Arrays.copyOf(sql, sql.length + types.length);
        System.arraycopy(types, 0, body, sql.length, types.length);
        ByteBuf parse = PooledByteBufAllocator.DEFAULT.buffer(body.length + 16);
        ClientMessages.parse(parse, UNNAMED, body);
        put(in, index, server, parse);
        runStart = end;
        tracker.parse("", Statement.OTHER);
        ServerStatement own = pool.sharedData().statements().own(body, 0, Statement.OTHER);
        ClientStatement statement = new ClientStatement(own, true, true);
        unnamed = statement;
        server.rememberUnnamed(statement);
        server.forget(ended.server);
        responses.add(new ParseUnnamed(statement, server, names.take(name, ended)));
    }

    // ---- answers that are looked at

    private final class ParseUnnamed extends ResponseQueue.Expected {
        private final ClientStatement statement;
        private final ServerConnection server;
        private final StatementNames.@Nullable Taking deallocation;

        /** @param deallocation what it does, if it does that */
        ParseUnnamed(ClientStatement statement, ServerConnection server, StatementNames.@Nullable Taking deallocation) {
            super(ResponseQueue.Kind.PARSE, false);
            this.statement = statement;
            this.server = server;
            this.deallocation = deallocation;
        }

        @Override
        protected void answered() {
            if (deallocation != null) {
                deallocation.succeed();
            }
        }

        @Override
        protected void undone() {
            if (deallocation != null) {
                deallocation.fail();
            }
            if (unnamed == statement) {
                unnamed = null;
            }
            if (server.hasUnnamed(statement)) {
                server.forgetUnnamed();
            }
        }
    }

    private static final class ClientDescribe extends ResponseQueue.Expected {
        private final ClientStatement statement;

        ClientDescribe(ResponseQueue.Kind kind, ClientStatement statement) {
            super(kind, false);
            this.statement = statement;
        }

        @Override
        protected boolean looksAtDescription() {
            return true;
        }

        @Override
        protected void described(long fingerprint) {
            statement.rememberDescription(fingerprint);
        }
    }

    private static final class OwnClose extends ResponseQueue.Expected {
        private final @Nullable ServerStatement statement;
        private final ServerConnection server;

        OwnClose(@Nullable ServerStatement statement, ServerConnection server) {
            super(ResponseQueue.Kind.CLOSE, true);
            this.statement = statement;
            this.server = server;
        }

        @Override
        protected void undone() {
            if (statement != null) {
                server.remember(statement);
            }
        }
    }

    private static final class OwnParse extends ResponseQueue.Expected {
        private final ClientStatement statement;
        private final ServerConnection server;

        OwnParse(ClientStatement statement, ServerConnection server) {
            super(ResponseQueue.Kind.PARSE, true);
            this.statement = statement;
            this.server = server;
        }

        @Override
        protected void undone() {
            if (statement.unnamed) {
                server.forgetUnnamed();
            } else {
                server.forget(statement.server);
            }
        }
    }

    /** Whether the description is still the one that the client has. */
    private static final class OwnDescribe extends ResponseQueue.Expected {
        private final ClientStatement statement;
        private final StatementNames.Awaited answer = new StatementNames.Awaited();

        OwnDescribe(ClientStatement statement) {
            super(ResponseQueue.Kind.DESCRIBE_STATEMENT, true);
            this.statement = statement;
        }

        @Override
        protected boolean looksAtDescription() {
            return true;
        }

        @Override
        protected void described(long fingerprint) {
            statement.checkDescription(fingerprint);
        }

        @Override
        protected void answered() {
            answer.finish();
        }

        @Override
        protected void undone() {
            answer.finish();
        }
    }

    /** PostgreSQL refuses a statement whose description has changed; so it is here, on a new server connection. */
    private static final class StaleBind extends ResponseQueue.Expected {
        StaleBind() {
            super(ResponseQueue.Kind.BIND, false);
        }

        @Override
        protected SqlError replacement() {
            return STALE;
        }
    }
}
