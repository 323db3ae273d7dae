package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.spg99.base.share.Shares;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.Decoded;
import io.spg99.pgwire.FrameDecoder;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import io.spg99.pgwire.StartupDecoder;
import io.spg99.pgwire.StartupPacket;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.BidiShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.javadsl.BidiFlow;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.stage.AbstractInHandler;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Handles the login of a WebSocket client at the Gateway, and then passes all bytes through. Clients at the edge send
 * their password at once and unasked, to save round trips. HTTPS encrypts it, like any request. This stage then proves
 * the password to the Gateway by SCRAM.
 *
 * <pre>
 * client                                     here                                      Gateway
 * StartupMessage [PasswordMessage Query …]
 *                 AuthenticationCleartextPassword      StartupMessage
 * PasswordMessage                                      SASL…                           AuthenticationOk
 * Query …                                                                              … ReadyForQuery
 * </pre>
 */
final class TunnelLogin extends GraphStage<BidiShape<ByteString, ByteString, ByteString, ByteString>> {

    /** These limits are PostgreSQL's own. */
    private static final int MAX_STARTUP = 10_000;

    private static final int MAX_LOGIN_MESSAGE = 65_536;

    private static final SqlError TOO_MANY = new SqlError(
            "53300",
            "sorry, too many clients already: the limit of WebSockets is reached, and this database has its share",
            "Close the connections that the application no longer uses, or retry when others have ended.");

    private static final SqlError TOO_MANY_OF_WRONG_PASSWORD = new SqlError(
            "53300",
            "this password was wrong at its last check, and other WebSockets with it are waiting for theirs",
            "Use the user's present password.");

    private final Inlet<ByteString> fromClient = Inlet.create("fromClient");
    private final Outlet<ByteString> toGateway = Outlet.create("toGateway");
    private final Inlet<ByteString> fromGateway = Inlet.create("fromGateway");
    private final Outlet<ByteString> toClient = Outlet.create("toClient");
    private final BidiShape<ByteString, ByteString, ByteString, ByteString> shape =
            new BidiShape<>(fromClient, toGateway, fromGateway, toClient);

    private final Map<String, String> added;
    private final Predicate<Shares.Holder> hasRoom;
    private final WrongPasswords wrongPasswords;

    private TunnelLogin(Map<String, String> added, Predicate<Shares.Holder> hasRoom, WrongPasswords wrongPasswords) {
        this.wrongPasswords = wrongPasswords;
        this.hasRoom = hasRoom;
        this.added = added;
    }

    static Flow<ByteString, ByteString, ?> flow(
            Flow<ByteString, ByteString, ?> gateway,
            Map<String, String> added,
            Predicate<Shares.Holder> hasRoom,
            WrongPasswords wrongPasswords) {
        return BidiFlow.fromGraph(new TunnelLogin(added, hasRoom, wrongPasswords))
                .join(gateway);
    }

    @Override
    public BidiShape<ByteString, ByteString, ByteString, ByteString> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private enum Phase {
        /** The client's first packet is awaited. */
        STARTUP,
        PASSWORD,
        /** This stage logs in to the Gateway, while the client waits. */
        CHECK,
        OPEN,
        CLOSED
    }

    private final class Logic extends GraphStageLogic {

        private final ByteBuf heard = Unpooled.buffer();
        private final StartupDecoder startups = new StartupDecoder(MAX_STARTUP);
        private final FrameDecoder passwords = new FrameDecoder(MAX_LOGIN_MESSAGE);
        private final BackendMessages answers = new BackendMessages(MAX_LOGIN_MESSAGE);

        private Phase phase = Phase.STARTUP;
        private String user = "";
        private String database = "";
        private Optional<WrongPasswords.Attempt> attempt = Optional.empty();
        private @Nullable ClientLogin login;
        /** The Gateway's request for authentication, if it came before the password. */
        private BackendMessage.@Nullable Authentication question;

        Logic() {
            super(shape);
            setHandler(fromClient, new AbstractInHandler() {
                @Override
                public void onPush() {
                    if (phase == Phase.OPEN) {
                        push(toGateway, grab(fromClient));
                    } else {
                        grab(fromClient).getByteBuffers().forEach(heard::writeBytes);
                        hearClient();
                    }
                }

                @Override
                public void onUpstreamFinish() {
                    complete(toGateway);
                }
            });
            setHandler(toGateway, new AbstractOutHandler() {
                @Override
                public void onPull() {
                    if (phase == Phase.OPEN && !isClosed(fromClient)) {
                        pull(fromClient);
                    }
                }
            });
            setHandler(fromGateway, new AbstractInHandler() {
                @Override
                public void onPush() {
                    ByteString bytes = grab(fromGateway);
                    if (phase == Phase.OPEN) {
                        push(toClient, bytes);
                    } else {
                        hearGateway(bytes);
                    }
                }
            });
            setHandler(toClient, new AbstractOutHandler() {
                @Override
                public void onPull() {
                    if (phase == Phase.OPEN) {
                        pull(fromGateway);
                    }
                }
            });
        }

        @Override
        public void preStart() {
            pull(fromClient);
            pull(fromGateway);
        }

        @Override
        public void postStop() {
            attempt.ifPresent(WrongPasswords.Attempt::close);
        }

        private void hearClient() {
            boolean isHeard = true;
            while (isHeard && (phase == Phase.STARTUP || phase == Phase.PASSWORD)) {
                isHeard = phase == Phase.STARTUP ? hearStartup() : hearPassword();
            }
            if (!isHeard && !isClosed(fromClient)) {
                pull(fromClient);
            }
        }

        /** Returns true if a whole packet has arrived. */
        private boolean hearStartup() {
            switch (startups.decode(heard)) {
                case Decoded.NeedMore<StartupPacket> more -> {
                    return false;
                }
                case Decoded.Malformed<StartupPacket> malformed -> refuse(malformed.error());
                case Decoded.Message<StartupPacket> message -> begin(message.value());
            }
            return true;
        }

        private void begin(StartupPacket packet) {
            switch (packet) {
                case StartupPacket.SslRequest.INSTANCE, StartupPacket.GssEncRequest.INSTANCE ->
                    emit(toClient, ByteString.fromArray(new byte[] {ServerMessages.DECLINE}));
                case StartupPacket.CancelRequest cancel -> {
                    // The Gateway does not answer a cancel request, and closes the connection when it is done.
                    phase = Phase.CHECK;
                    emit(
                            toGateway,
                            GatewayConnector.bytes(
                                    out -> ClientMessages.cancelRequest(out, cancel.processId(), cancel.secretKey())));
                }
                case StartupPacket.UnsupportedVersion version ->
                    refuse(new SqlError("0A000", "unsupported frontend protocol: server supports 3.0 to 3.2"));
                case StartupPacket.Startup startup -> {
                    user = startup.parameters().getOrDefault("user", "");
                    database = startup.parameters().getOrDefault("database", "");
                    if (!hasRoom.test(TenantDirectory.holderOf(user, database))) {
                        refuse(TOO_MANY);
                        return;
                    }
                    phase = Phase.PASSWORD;
                    Map<String, String> parameters = new LinkedHashMap<>(startup.parameters());
                    parameters.putAll(added);
                    emit(toGateway, GatewayConnector.bytes(out -> ClientMessages.startup(out, parameters)));
                    emit(toClient, GatewayConnector.bytes(out -> {
                        if (!startup.hasKnownVersion()
                                || !startup.protocolOptions().isEmpty()) {
                            ServerMessages.negotiateProtocolVersion(out, startup.minor(), startup.protocolOptions());
                        }
                        ServerMessages.authenticationCleartextPassword(out);
                    }));
                }
            }
        }

        private boolean hearPassword() {
            switch (passwords.decode(heard)) {
                case Decoded.NeedMore<FrameDecoder.Frame> more -> {
                    return false;
                }
                case Decoded.Malformed<FrameDecoder.Frame> malformed -> refuse(malformed.error());
                case Decoded.Message<FrameDecoder.Frame> message -> check(message.value());
            }
            return true;
        }

        private void check(FrameDecoder.Frame frame) {
            ByteBuf body = frame.body();
            int length = body.bytesBefore((byte) 0);
            if (frame.type() != Protocol.PASSWORD || length < 0) {
                refuse(SqlError.protocolViolation("expected password response, got message type " + frame.type()));
                return;
            }
            String password = body.toString(body.readerIndex(), length, StandardCharsets.UTF_8);
            attempt = wrongPasswords.attempt(new SqlLogin(user, password, database, Map.of()));
            if (attempt.isEmpty()) {
                refuse(TOO_MANY_OF_WRONG_PASSWORD);
                return;
            }
            phase = Phase.CHECK;
            login = new ClientLogin(password);
            if (question != null) {
                hear(question);
            }
        }

        private void hearGateway(ByteString bytes) {
            answers.add(bytes);
            try {
                while (phase == Phase.PASSWORD || phase == Phase.CHECK) {
                    Optional<FrameDecoder.Frame> frame = answers.next();
                    if (frame.isEmpty()) {
                        break;
                    }
                    hear(BackendMessage.read(frame.get()));
                }
            } catch (OversizedMessageException e) {
                refuse(SqlError.protocolViolation("invalid message length"));
            }
            if (phase != Phase.OPEN && phase != Phase.CLOSED) {
                pull(fromGateway);
            }
        }

        private void hear(BackendMessage message) {
            ClientLogin current = login;
            if (current == null) {
                if (message instanceof BackendMessage.Authentication asked) {
                    question = asked;
                } else if (message instanceof BackendMessage.Report report && report.error()) {
                    refuse(error(report));
                }
                return;
            }
            ClientLogin.Step step = current.hear(message);
            attempt.ifPresent(running -> running.observe(step));
            switch (step) {
                case ClientLogin.Say say -> emit(toGateway, say.message());
                case ClientLogin.Refused refused -> refuse(error(refused.why()));
                case ClientLogin.Bare.LISTEN -> {}
                case ClientLogin.Bare.LOGGED_IN -> open();
            }
        }

        private void open() {
            phase = Phase.OPEN;
            login = null;
            emit(
                    toClient,
                    GatewayConnector.bytes(ServerMessages::authenticationOk).concat(answers.rest()));
            if (heard.isReadable()) {
                emit(toGateway, ByteString.fromArray(ByteBufUtil.getBytes(heard)));
                heard.clear();
            }
            if (isAvailable(toGateway) && !isClosed(fromClient)) {
                pull(fromClient);
            }
        }

        private static SqlError error(BackendMessage.Report report) {
            return new SqlError(report.field('C'), report.field('M'), report.field('H'));
        }

        /** Sends the client an error as its last message. */
        private void refuse(SqlError error) {
            phase = Phase.CLOSED;
            emit(toClient, GatewayConnector.bytes(out -> ServerMessages.fatal(out, error)));
            completeStage();
        }
    }
}
