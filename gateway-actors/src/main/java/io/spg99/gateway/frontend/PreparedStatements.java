package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.spg99.gateway.session.ClientStatement;
import io.spg99.gateway.session.ServerStatement;
import io.spg99.gateway.session.SessionMemory;
import io.spg99.gateway.session.StatementCache;
import io.spg99.gateway.session.StatementCopies;
import io.spg99.gateway.session.StatementCopy;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.ResponseQueue;
import io.spg99.pgwire.SqlEffects;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One client's prepared statements of the extended protocol. This class translates the client's names into those that
 * server connections know, and prepares a statement again on a connection that lacks it. The methods work on the
 * message at the session's {@link RequestCursor}.
 */
final class PreparedStatements {

    /** The text of the unnamed statement is kept up to this size, in case another server connection needs it. */
    private static final int MAX_UNNAMED_BYTES = 65_536;

    /** A name that no statement on a server connection ever has. */
    private static final byte[] NO_STATEMENT = (ServerStatement.PREFIX + "none").getBytes(StandardCharsets.US_ASCII);

    private static final byte[] UNNAMED = new byte[0];

    /** What follows the name in a Parse of an empty text: the terminating zero, and a count of no types. */
    private static final byte[] EMPTY_TEXT = new byte[3];

    /**
     * SQL that drops one prepared statement. Drivers that do not send Close use it. The quantifiers are possessive, so
     * that no text can make the match take quadratic time on a thread that databases share.
     */
    private static final Pattern DEALLOCATE = Pattern.compile(
            "\\s*+DEALLOCATE\\s++(?:PREPARE\\s++)?(?:\"((?:[^\"]|\"\")++)\"|([a-z_][a-z0-9_$]*+))\\s*+;?\\s*+",
            Pattern.CASE_INSENSITIVE);

    private final RequestCursor message;
    private final ResponseQueue responses;
    private final StatementCache cache;
    private final String role;
    private final SessionMemory memory;
    private final int maxPerServer;
    private final StatementNames names;

    private @Nullable ClientStatement unnamed;
    /** The statement that was bound last. Drivers describe its portal next, and cache the answer. */
    private @Nullable ClientStatement bound;

    private String boundPortal = "";
    /** The answer that must arrive before the next message can be forwarded. */
    private StatementNames.@Nullable Awaited blockedOn;

    /** @param maxPerServer how many statements stay prepared on one server connection */
    PreparedStatements(
            RequestCursor message,
            ResponseQueue responses,
            StatementCache cache,
            String role,
            SessionMemory memory,
            int maxPerServer) {
        this.memory = memory;
        this.message = message;
        this.responses = responses;
        this.cache = cache;
        this.role = role;
        this.maxPerServer = maxPerServer;
        names = new StatementNames(cache, memory);
    }

    /** Whether forwarding waits for an answer of the backend. */
    boolean blocked() {
        return blockedOn != null && !blockedOn.finished();
    }

    /** Whether a statement exists that cannot be prepared on another server connection. */
    boolean pinsSession() {
        return names.anyUncarried() || (unnamed != null && !unnamed.carried);
    }

    /** The empty name finds the unnamed statement. */
    @Nullable
    ClientStatement find(String name) {
        return name.isEmpty() ? unnamed : names.get(name);
    }

    /** The empty name finds nothing. */
    @Nullable
    ClientStatement findNamed(String name) {
        return name.isEmpty() ? null : names.get(name);
    }

    /**
     * Blocks forwarding if the meaning of the name depends on an answer that has not arrived.
     *
     * @return whether forwarding is blocked
     */
    boolean blockIfUncertain(String name) {
        Optional<StatementNames.Awaited> answer = names.uncertain(name);
        answer.ifPresent(awaited -> blockedOn = awaited);
        return answer.isPresent();
    }

    /** A Sync or a function call is forwarded. */
    void batchEnds() {
        names.batchEnds();
    }

    /** A simple query is forwarded. It ends the batch, and PostgreSQL drops the unnamed statement for it. */
    void simpleQuery() {
        names.batchEnds();
        forgetUnnamed();
        // The query may declare a cursor with the portal's name.
        bound = null;
    }

    /**
     * DISCARD ALL or DEALLOCATE ALL has run.
     *
     * @return the statements that were prepared later in the same pipeline
     */
    Set<ServerStatement> allDeallocated() {
        return names.clear();
    }

    /** The session has ended. */
    void release() {
        names.end();
    }

    private void forgetUnnamed() {
        replaceUnnamed(null);
        message.copies().forgetUnnamed();
    }

    private void replaceUnnamed(@Nullable ClientStatement next) {
        if (bound == unnamed) {
            bound = null;
        }
        unnamed = next;
        if (next == null || !next.carried) {
            memory.resize(SessionMemory.Use.UNNAMED_STATEMENT, 0);
        }
    }

    private static byte[] serverName(ClientStatement statement) {
        return statement.unnamed ? UNNAMED : statement.server.name();
    }

    // ---- Parse

    /**
     * Forwards a Parse whose name is taken, so that PostgreSQL reports the duplicate.
     *
     * @return false if an answer must arrive first
     */
    boolean parseDuplicate(ClientStatement existing, int nameEnd) {
        if (!ensurePrepared(existing)) {
            return false;
        }
        // The duplicate is the error that this request gets, whatever the columns are.
        existing.takeStale();
        responses.add(ResponseQueue.Kind.PARSE);
        message.rename(message.body(), nameEnd, serverName(existing));
        return true;
    }

    /** Forwards the start of a Parse that is too large to keep. Its statement cannot move to another connection. */
    void parseLarge(String name, int nameEnd) {
        forwardParse(name, nameEnd, new ClientStatement(cache.uncarried(SqlEffects.OPAQUE), name.isEmpty()));
    }

    /** Whether the session may have one more named statement. Pinning would not help: it needs the name anyway. */
    boolean hasRoomForName() {
        return names.reserveName();
    }

    /** Replaces the Parse by a request that fails, so that the transaction and the pipeline fail as for any error. */
    void refuseParse() {
        ByteBuf failing = message.allocate(64);
        ClientMessages.describe(failing, NO_STATEMENT);
        message.replace(failing);
        responses.add(new StatementReplies.RefusedParse());
    }

    /** @param parsing the settings that the meaning of the text depends on; empty if they are not known now */
    void parse(String name, int nameEnd, int effects, Optional<String> parsing) {
        int from = message.after(nameEnd);
        int bytes = message.end() - from;
        ServerStatement statement;
        if (name.isEmpty()) {
            statement = unnamedStatement(message.copyFrom(from), effects);
        } else {
            // Roles share no statement, because its name on the server would show what another role has prepared.
            Optional<String> conditions = parsing.map(settings -> role + '\0' + settings);
            statement = names.hasRoomForText(bytes)
                    ? cache.acquire(message.copyFrom(from), conditions, effects)
                    : cache.uncarried(effects);
        }
        forwardParse(name, nameEnd, new ClientStatement(statement, name.isEmpty()));
    }

    private ServerStatement unnamedStatement(byte[] body, int effects) {
        return body.length <= MAX_UNNAMED_BYTES && memory.resize(SessionMemory.Use.UNNAMED_STATEMENT, body.length)
                ? cache.unnamed(body, effects)
                : cache.uncarried(effects);
    }

    /** A text that the connection already has is prepared again, so that it is resolved against the current schema. */
    private void forwardParse(String name, int nameEnd, ClientStatement statement) {
        StatementCopies copies = message.copies();
        if (statement.unnamed) {
            replaceUnnamed(statement);
            copies.rememberUnnamed(statement);
            responses.add(new UnnamedParse(statement, copies, null));
            return;
        }
        // Close it even if it is not known to be there. A client's SQL may have left it, and PostgreSQL would refuse
        // a duplicate.
        closeOnServer(statement.server);
        closeLeastRecentlyUsed();
        responses.add(names.give(name, statement, copies));
        message.rename(message.body(), nameEnd, statement.server.name());
    }

    private void closeOnServer(ServerStatement statement) {
        StatementCopies copies = message.copies();
        ByteBuf close = message.allocate(64);
        ClientMessages.close(close, statement.name());
        message.insert(close);
        responses.add(new StatementReplies.OwnClose(copies.copyOf(statement), copies));
        copies.forget(statement);
    }

    private void closeLeastRecentlyUsed() {
        message.copies().eldestBeyond(maxPerServer).ifPresent(this::closeOnServer);
    }

    /**
     * Prepares the statement on the server connection if it has no copy that suits this client.
     *
     * @return false if an answer must arrive first
     */
    boolean ensurePrepared(ClientStatement statement) {
        StatementCopies copies = message.copies();
        StatementCopy copy = copies.copyOf(statement.server);
        boolean present = statement.unnamed ? copies.hasUnnamed(statement) : copy != null && copy.suits(statement);
        if (present || statement.stale || !statement.carried) {
            return true;
        }
        byte[] body = statement.bodyToPrepareAgain();
        ByteBuf own = message.allocate(body.length + 128);
        if (statement.unnamed) {
            copies.rememberUnnamed(statement);
        } else {
            closeOnServer(statement.server);
            closeLeastRecentlyUsed();
            copy = new StatementCopy(statement);
            copies.remember(copy);
        }
        ClientMessages.parse(own, serverName(statement), body);
        responses.add(new StatementReplies.OwnParse(statement, copies));
        if (statement.described == 0) {
            message.insert(own);
            return true;
        }
        ClientMessages.describe(own, serverName(statement));
        ClientMessages.flush(own);
        StatementNames.Awaited description = new StatementNames.Awaited();
        responses.add(new StatementReplies.OwnDescribe(statement, copy, description));
        message.insert(own);
        blockedOn = description;
        return false;
    }

    // ---- Bind, Describe, Close

    /** Forwards a Bind, after {@link #ensurePrepared}. */
    void bind(ClientStatement statement, int nameStart, int nameEnd) {
        bound = statement;
        boundPortal = message.name(message.body(), nameStart - 1);
        if (refuseIfStale(statement, ResponseQueue.Kind.BIND, nameStart, nameEnd)) {
            return;
        }
        responses.add(ResponseQueue.Kind.BIND);
        if (!statement.unnamed) {
            message.rename(nameStart, nameEnd, statement.server.name());
        }
    }

    /** Forwards a Bind of a name that no Parse has given. */
    void bindUnknown() {
        bound = null;
        responses.add(ResponseQueue.Kind.BIND);
    }

    /** Makes the request fail if the statement's columns have changed. The next request compares them again. */
    private boolean refuseIfStale(ClientStatement statement, ResponseQueue.Kind request, int nameStart, int nameEnd) {
        if (!statement.takeStale()) {
            return false;
        }
        if (statement.unnamed) {
            message.copies().forgetUnnamed();
        }
        responses.add(new StatementReplies.Stale(request));
        message.rename(nameStart, nameEnd, NO_STATEMENT);
        return true;
    }

    /** @return false if an answer must arrive first */
    boolean describe() {
        int nameStart = message.after(message.body());
        int nameEnd = message.stringEnd(nameStart);
        String name = message.name(nameStart, nameEnd);
        if (!message.namesStatement()) {
            describePortal(name);
            return true;
        }
        if (blockIfUncertain(name)) {
            return false;
        }
        ClientStatement statement = find(name);
        if (statement == null) {
            responses.add(ResponseQueue.Kind.DESCRIBE_STATEMENT);
            return true;
        }
        if (!ensurePrepared(statement)) {
            return false;
        }
        if (refuseIfStale(statement, ResponseQueue.Kind.DESCRIBE_STATEMENT, nameStart, nameEnd)) {
            return true;
        }
        expectDescription(
                ResponseQueue.Kind.DESCRIBE_STATEMENT,
                statement,
                types -> names.rememberParameterTypes(name, statement, types));
        if (!statement.unnamed) {
            message.rename(nameStart, nameEnd, statement.server.name());
        }
        return true;
    }

    private void describePortal(String name) {

        if (bound != null && bound.described == 0 && name.equals(boundPortal)) {
            expectDescription(ResponseQueue.Kind.DESCRIBE_PORTAL, bound, none -> {});
        } else {
            responses.add(ResponseQueue.Kind.DESCRIBE_PORTAL);
        }
    }

    private void expectDescription(
            ResponseQueue.Kind kind, ClientStatement statement, Consumer<byte[]> parameterTypes) {
        StatementCopy copy = message.copies().copyOf(statement.server);
        responses.add(new StatementReplies.ClientDescribe(kind, statement, copy, parameterTypes));
    }

    /** @return false if an answer must arrive first */
    boolean close() {
        boolean ofStatement = message.namesStatement();
        int nameStart = message.body() + 1;
        String name = ofStatement ? message.name(nameStart, message.stringEnd(nameStart)) : "";
        if (blockIfUncertain(name)) {
            return false;
        }
        ClientStatement statement = findNamed(name);
        if (statement != null) {
            // Other sessions may use a carried statement on the server, so only the client's name is dropped.
            responses.add(names.take(name, statement).by(ResponseQueue.Kind.CLOSE));
            message.rename(
                    nameStart,
                    message.stringEnd(nameStart),
                    statement.carried ? NO_STATEMENT : statement.server.name());
            return true;
        }
        responses.add(ResponseQueue.Kind.CLOSE);
        if (ofStatement && name.isEmpty()) {
            forgetUnnamed();
        }
        return true;
    }

    // ---- DEALLOCATE of a statement that was prepared with Parse

    /** The name that this SQL deallocates; empty if the SQL does something else. */
    String deallocatedName(int textStart) {
        Matcher matcher = DEALLOCATE.matcher(message.string(textStart, message.stringEnd(textStart)));
        if (!matcher.matches()) {
            return "";
        }
        String quoted = matcher.group(1);
        String name =
                quoted != null ? quoted.replace("\"\"", "\"") : matcher.group(2).toLowerCase(Locale.ROOT);
        return name.substring(0, Math.min(name.length(), Protocol.MAX_NAME_BYTES));
    }

    /** Replaces a simple query by one that deallocates the server's name of the statement. */
    void deallocateByQuery(String name, ClientStatement statement) {
        preparePlaceholder(statement);
        ByteBuf query = message.allocate(64);
        ClientMessages.query(query, deallocateSql(statement));
        message.replace(query);
        message.copies().forget(statement.server);
        responses.add(names.take(name, statement).by(ResponseQueue.Kind.QUERY));
        simpleQuery();
    }

    /** Replaces a Parse of the unnamed statement by one that deallocates the server's name of the statement. */
    void deallocateByParse(String name, ClientStatement dropped, int textStart) {
        preparePlaceholder(dropped);
        byte[] types = message.copyFrom(message.stringEnd(textStart));
        byte[] sql = deallocateSql(dropped).getBytes(StandardCharsets.US_ASCII);
        byte[] body = Arrays.copyOf(sql, sql.length + types.length);
        System.arraycopy(types, 0, body, sql.length, types.length);
        ByteBuf parse = message.allocate(body.length + 16);
        ClientMessages.parse(parse, UNNAMED, body);
        message.replace(parse);
        ClientStatement statement = new ClientStatement(unnamedStatement(body, 0), true);
        StatementCopies copies = message.copies();
        replaceUnnamed(statement);
        copies.rememberUnnamed(statement);
        copies.forget(dropped.server);
        responses.add(new UnnamedParse(statement, copies, names.take(name, dropped)));
    }

    private static String deallocateSql(ClientStatement statement) {
        return "DEALLOCATE \"" + new String(statement.server.name(), StandardCharsets.US_ASCII) + '"';
    }

    /** DEALLOCATE needs a statement to drop. An empty text can be prepared in any transaction, even a failed one. */
    private void preparePlaceholder(ClientStatement statement) {
        StatementCopies copies = message.copies();
        if (!copies.has(statement.server)) {
            ByteBuf own = message.allocate(64);
            ClientMessages.close(own, statement.server.name());
            ClientMessages.parse(own, statement.server.name(), EMPTY_TEXT);
            responses.add(new StatementReplies.OwnClose(null, copies));
            responses.add(new ResponseQueue.Expected(ResponseQueue.Kind.PARSE, true));
            message.insert(own);
        }
    }

    /** The answer to a client's Parse of the unnamed statement. */
    private final class UnnamedParse extends ResponseQueue.Expected {
        private final ClientStatement statement;
        private final StatementCopies copies;
        private final StatementNames.@Nullable Taking deallocation;

        /** @param deallocation the name that the statement drops, if it is a DEALLOCATE */
        UnnamedParse(ClientStatement statement, StatementCopies copies, StatementNames.@Nullable Taking deallocation) {
            super(ResponseQueue.Kind.PARSE, false);
            this.statement = statement;
            this.copies = copies;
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
                replaceUnnamed(null);
            }
            if (copies.hasUnnamed(statement)) {
                copies.forgetUnnamed();
            }
        }
    }
}
