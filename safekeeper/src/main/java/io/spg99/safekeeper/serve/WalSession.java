package io.spg99.safekeeper.serve;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.safekeeper.serve.WalServerMessages.Column;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One client's replication session.
 *
 * <pre>
 * Startup (user = timeline id)   -> AuthenticationOk, parameters, ReadyForQuery
 * IDENTIFY_SYSTEM, SHOW, TIMELINE_HISTORY n
 * START_REPLICATION X/X [TIMELINE n] -> CopyBoth, 'w' and 'k' messages, as far as the client may read
 *   end of a historic timeline   -> CopyDone; on the client's CopyDone: next timeline and switch point
 * Terminate
 * </pre>
 *
 * <p>Runs on the channel's event loop, which it shares with other sessions of the WAL server only: it may read files.
 */
final class WalSession extends SimpleChannelInboundHandler<FrontendMessage> {

    static final long KEEPALIVE_MILLIS = 1000;

    /** The most WAL in one message, as PostgreSQL's MAX_SEND_SIZE. */
    private static final int CHUNK = 128 * 1024;

    private static final Pattern START_REPLICATION = Pattern.compile(
            "START_REPLICATION\\s+(?:SLOT\\s+\\S+\\s+)?(?:PHYSICAL\\s+)?([0-9A-F]{1,8}/[0-9A-F]{1,8})(?:\\s+TIMELINE\\s+([0-9]{1,9}))?",
            Pattern.CASE_INSENSITIVE);
    private static final Pattern TIMELINE_HISTORY =
            Pattern.compile("TIMELINE_HISTORY\\s+([0-9]{1,9})", Pattern.CASE_INSENSITIVE);
    private static final Pattern SHOW = Pattern.compile("SHOW\\s+\"?([A-Z_]{1,63})\"?", Pattern.CASE_INSENSITIVE);

    /**
     * The version that this server claims, because the replication protocol has not changed since. Clients refuse
     * servers that are newer than themselves, and accept older ones. Each page of the WAL names its own version.
     */
    private static final String SERVER_VERSION = "15.0";

    private static final Map<String, String> PARAMETERS = Map.of(
            "server_version", SERVER_VERSION,
            "server_encoding", "UTF8",
            "client_encoding", "UTF8",
            "DateStyle", "ISO, MDY",
            "IntervalStyle", "postgres",
            "TimeZone", "UTC",
            "integer_datetimes", "on",
            "standard_conforming_strings", "on");

    /** The time limit for opening a timeline that was not used since the Safekeeper started. */
    private static final Duration OPEN_LIMIT = Duration.ofSeconds(5);

    private static final Duration LOOK_AGAIN = Duration.ofMillis(5);

    private static final Logger LOG = LoggerFactory.getLogger(WalSession.class);

    private final WalTimelines timelines;
    private final Runnable wake = this::wakeUp;

    private @Nullable ChannelHandlerContext channel;
    private @Nullable ServedTimeline timeline;

    /** The client is a Safekeeper of this platform. */
    private boolean peer;

    /** What is being sent; null between streams. */
    private @Nullable ServedStream stream;

    /** The stream is at its end, and the client was told. */
    private boolean done;

    /** Nothing was sent since the last tick. */
    private boolean quiet;

    private @Nullable ScheduledFuture<?> keepalives;

    WalSession(WalTimelines timelines) {
        this.timelines = timelines;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        channel = context;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, FrontendMessage message) {
        switch (message) {
            case FrontendMessage.Startup startup -> onStartup(context, startup.parameters());
            case FrontendMessage.Password password -> fatal(context, "08P01", "a password is not expected now");
            case FrontendMessage.Query query -> onQuery(context, query.text());
            case FrontendMessage.Feedback feedback -> onFeedback(context, feedback);
            case FrontendMessage.CopyDone done -> onCopyDone(context);
            case FrontendMessage.Terminate terminate -> context.close();
            case FrontendMessage.Unsupported unsupported ->
                fatal(context, "08P01", "only simple queries are supported: message=" + unsupported.type());
        }
    }

    private void onStartup(ChannelHandlerContext context, Map<String, String> parameters) {
        String user = parameters.getOrDefault("user", "");
        String replication = parameters.getOrDefault("replication", "").toLowerCase(Locale.ROOT);
        if (!List.of("true", "on", "yes", "1").contains(replication)) {
            fatal(context, "28000", "only physical replication connections are served here");
            return;
        }
        // Every PostgreSQL server can read the key of that certificate.
        if (context.pipeline().get(SslHandler.class) != null
                && commonName(context).equals(TlsIdentity.COMPUTE)) {
            fatal(context, "28000", "the certificate of a PostgreSQL server does not allow reading WAL");
            return;
        }
        boolean opens = TimelineId.parse(user).filter(timelines::open).isPresent();
        find(context, user, parameters, System.nanoTime() + (opens ? OPEN_LIMIT.toNanos() : 0));
    }

    /**
     * @param deadline how long to wait for a timeline that is being opened
     */
    private void find(ChannelHandlerContext context, String user, Map<String, String> parameters, long deadline) {
        Optional<ServedTimeline> found = TimelineId.parse(user).flatMap(timelines::find);
        if (found.isPresent()) {
            begin(context, found.get(), parameters);
        } else if (System.nanoTime() - deadline < 0 && context.channel().isActive()) {
            Runnable again = () -> find(context, user, parameters, deadline);
            context.executor().schedule(again, LOOK_AGAIN.toMillis(), TimeUnit.MILLISECONDS);
        } else {
            fatal(context, "3D000", "timeline \"" + user + "\" is not served here; the user name is the timeline id");
        }
    }

    private void begin(ChannelHandlerContext context, ServedTimeline found, Map<String, String> parameters) {
        timeline = found;
        peer = context.pipeline().get(SslHandler.class) == null
                ? isSafekeeper(parameters.getOrDefault("application_name", ""))
                : commonName(context).equals(TlsIdentity.SAFEKEEPER);
        ByteBuf out = context.alloc().buffer();
        ServerMessages.authenticationOk(out);
        PARAMETERS.forEach((name, value) -> ServerMessages.parameterStatus(out, name, value));
        reply(context, out);
    }

    /** A process that can read the socket's secret can also read the node's keys, so the name that it gives is trusted. */
    private static boolean isSafekeeper(String applicationName) {
        return SafekeeperId.ALL.stream().anyMatch(id -> id.value().equals(applicationName));
    }

    private static String commonName(ChannelHandlerContext context) {
        SslHandler tls = context.pipeline().get(SslHandler.class);
        try {
            X509Certificate certificate =
                    (X509Certificate) tls.engine().getSession().getPeerCertificates()[0];
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().stream()
                            .filter(part -> part.getType().equalsIgnoreCase("CN"))
                            .map(part -> String.valueOf(part.getValue()))
                            .findFirst()
                            .orElse("");
        } catch (SSLPeerUnverifiedException | InvalidNameException e) {
            return "";
        }
    }

    private void onQuery(ChannelHandlerContext context, String text) {
        ServedTimeline served = timeline;
        if (served == null || stream != null) {
            fatal(context, "08P01", "a query is not expected now");
            return;
        }
        String query = text.strip();
        while (query.endsWith(";")) {
            query = query.substring(0, query.length() - 1).strip();
        }
        Matcher start = START_REPLICATION.matcher(query);
        Matcher history = TIMELINE_HISTORY.matcher(query);
        Matcher show = SHOW.matcher(query);
        if (query.isEmpty()) {
            ByteBuf out = context.alloc().buffer();
            ServerMessages.bare(out, Protocol.EMPTY_QUERY);
            reply(context, out);
        } else if (query.equalsIgnoreCase("IDENTIFY_SYSTEM")) {
            onIdentify(context, served);
        } else if (start.matches()) {
            onStart(context, served, Lsn.parse(start.group(1)), start.group(2));
        } else if (history.matches()) {
            onHistory(context, served, Integer.parseInt(history.group(1)));
        } else if (show.matches()) {
            onShow(context, served, show.group(1).toLowerCase(Locale.ROOT));
        } else if (query.regionMatches(true, 0, "SET ", 0, 4)) {
            ByteBuf out = context.alloc().buffer();
            ServerMessages.commandComplete(out, "SET");
            reply(context, out);
        } else {
            error(context, "0A000", "unrecognized replication command");
        }
    }

    private void onIdentify(ChannelHandlerContext context, ServedTimeline served) {
        TimelineLog.View view = served.view();
        ByteBuf out = context.alloc().buffer();
        List<@Nullable String> values = new ArrayList<>();
        values.add(Long.toUnsignedString(served.base().systemIdentifier()));
        values.add(Integer.toString(view.generation()));
        // Before the quorum position is known here, this gives a position at which a client may begin and wait.
        values.add(Lsn.max(served.limit(peer), view.horizon()).toString());
        values.add(null);
        WalServerMessages.row(
                out,
                List.of(
                        Column.text("systemid"),
                        Column.int8("timeline"),
                        Column.text("xlogpos"),
                        Column.text("dbname")),
                values);
        ServerMessages.commandComplete(out, "IDENTIFY_SYSTEM");
        reply(context, out);
    }

    private void onShow(ChannelHandlerContext context, ServedTimeline served, String parameter) {
        String value = switch (parameter) {
            case "wal_segment_size" -> (served.base().segmentSize() >> 20) + "MB";
            case "data_directory_mode" -> "0700";
            case "server_version" -> SERVER_VERSION;
            default -> PARAMETERS.get(parameter);
        };
        if (value == null) {
            error(context, "42704", "unrecognized configuration parameter \"" + parameter + "\"");
            return;
        }
        ByteBuf out = context.alloc().buffer();
        WalServerMessages.row(out, List.of(Column.text(parameter)), List.of(value));
        ServerMessages.commandComplete(out, "SHOW");
        reply(context, out);
    }

    private void onHistory(ChannelHandlerContext context, ServedTimeline served, int generation) {
        Optional<WalHistory> lineage = ServedStream.lineage(served.view(), generation);
        if (lineage.isEmpty()) {
            error(context, "58P01", "could not open file \"pg_wal/%08X.history\"".formatted(generation));
            return;
        }
        StringBuilder content = new StringBuilder();
        List<WalHistory.Term> terms = lineage.get().terms();
        for (int i = 0; i + 1 < terms.size(); i++) {
            content.append(terms.get(i).generation())
                    .append('\t')
                    .append(terms.get(i + 1).begin())
                    .append("\tgeneration started\n");
        }
        ByteBuf out = context.alloc().buffer();
        WalServerMessages.row(
                out,
                List.of(Column.text("filename"), Column.text("content")),
                List.of("%08X.history".formatted(generation), content.toString()));
        ServerMessages.commandComplete(out, "TIMELINE_HISTORY");
        reply(context, out);
    }

    private void onStart(ChannelHandlerContext context, ServedTimeline served, Lsn from, @Nullable String requested) {
        int generation = requested == null ? served.view().generation() : Integer.parseInt(requested);
        try {
            stream = ServedStream.open(served, peer, from, generation);
        } catch (ReplicationException e) {
            error(context, e.sqlState(), String.valueOf(e.getMessage()));
            return;
        }
        done = false;
        quiet = false;
        LOG.debug(
                "timeline={} sends WAL from {} of generation={}", served.base().timeline(), from, generation);
        context.writeAndFlush(WalServerMessages.copyBoth(context.alloc()));
        served.listen(wake);
        keepalives = context.executor()
                .scheduleAtFixedRate(this::onTick, KEEPALIVE_MILLIS, KEEPALIVE_MILLIS, TimeUnit.MILLISECONDS);
        pump();
    }

    /** The timeline has changed; called on any thread. */
    private void wakeUp() {
        ChannelHandlerContext context = channel;
        if (context != null) {
            context.executor().execute(this::pump);
        }
    }

    private void onTick() {
        if (channel == null || stream == null || timeline == null) {
            return;
        }
        if (quiet && !done && channel.channel().isWritable()) {
            channel.writeAndFlush(WalServerMessages.keepalive(channel.alloc(), timeline.limit(peer)));
        }
        quiet = true;
        pump();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        pump();
        context.fireChannelWritabilityChanged();
    }

    /** Sends what may be sent, for as long as the channel takes it. */
    private void pump() {
        ChannelHandlerContext context = channel;
        ServedStream current = stream;
        ServedTimeline served = timeline;
        if (context == null || current == null || served == null || done) {
            return;
        }
        try {
            boolean more = true;
            while (more && context.channel().isWritable()) {
                more = sendChunk(context, current);
            }
            context.flush();
        } catch (IOException e) {
            // The reader of a timeline that was deleted meanwhile continues with the archive.
            LOG.atLevel(served.isWithdrawn() ? Level.INFO : Level.WARN)
                    .log(
                            "timeline={} cannot read WAL at {}: {}",
                            served.base().timeline(),
                            current.position(),
                            e.toString());
            fatal(context, "58030", "cannot read WAL at " + current.position());
        }
    }

    /** @return true if there may be more to send now */
    private boolean sendChunk(ChannelHandlerContext context, ServedStream current) throws IOException {
        Lsn end = current.end();
        if (current.isOver()) {
            done = true;
            context.writeAndFlush(WalServerMessages.copyDone(context.alloc()));
            return false;
        }
        Lsn at = current.position();
        if (!at.isBefore(end)) {
            return false;
        }
        int length = (int) Math.min(CHUNK, end.minus(at));
        ByteBuf out = context.alloc().buffer(WalServerMessages.WAL_HEADER + length);
        try {
            int read = current.read(out.internalNioBuffer(WalServerMessages.WAL_HEADER, length), end);
            WalServerMessages.walHeader(out, at, end, read);
            out.writerIndex(WalServerMessages.WAL_HEADER + read);
            quiet = false;
            context.write(out.retain());
        } finally {
            out.release();
        }
        return true;
    }

    private void onFeedback(ChannelHandlerContext context, FrontendMessage.Feedback feedback) {
        if (feedback.replyRequested() && timeline != null && stream != null && !done) {
            context.writeAndFlush(WalServerMessages.keepalive(context.alloc(), timeline.limit(peer)));
        }
    }

    private void onCopyDone(ChannelHandlerContext context) {
        ServedStream current = stream;
        ServedTimeline served = timeline;
        if (current == null || served == null) {
            return;
        }
        endStream();
        ByteBuf out = context.alloc().buffer();
        if (done) {
            nextTerm(served.view(), current.generation())
                    .ifPresent(next -> WalServerMessages.row(
                            out,
                            List.of(Column.int8("next_tli"), Column.text("next_tli_startpos")),
                            List.of(
                                    Integer.toString(next.generation()),
                                    next.begin().toString())));
        } else {
            context.write(WalServerMessages.copyDone(context.alloc()));
        }
        // PostgreSQL also sends two of these, and its own clients wait for the second.
        ServerMessages.commandComplete(out, "START_STREAMING");
        ServerMessages.commandComplete(out, "START_REPLICATION");
        reply(context, out);
    }

    private static Optional<WalHistory.Term> nextTerm(TimelineLog.View view, int generation) {
        return view.history().terms().stream()
                .filter(term -> term.generation() > generation)
                .findFirst();
    }

    private void endStream() {
        stream = null;
        if (timeline != null) {
            timeline.unlisten(wake);
        }
        if (keepalives != null) {
            keepalives.cancel(false);
            keepalives = null;
        }
    }

    /** Sends {@code result}, followed by ReadyForQuery. */
    private static void reply(ChannelHandlerContext context, ByteBuf result) {
        ServerMessages.readyForQuery(result, Protocol.STATUS_IDLE);
        context.writeAndFlush(result);
    }

    private static void error(ChannelHandlerContext context, String sqlState, String message) {
        ByteBuf out = context.alloc().buffer();
        ServerMessages.error(out, new SqlError(sqlState, message));
        reply(context, out);
    }

    private void fatal(ChannelHandlerContext context, String sqlState, String message) {
        endStream();
        ByteBuf out = context.alloc().buffer();
        ServerMessages.fatal(out, new SqlError(sqlState, message));
        context.writeAndFlush(out).addListener(done -> context.close());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        endStream();
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof DecoderException) {
            LOG.info("WAL client {} refused: {}", context.channel().remoteAddress(), cause.getMessage());
            fatal(context, "08P01", "malformed message");
        } else {
            LOG.debug("WAL client {} lost: {}", context.channel().remoteAddress(), cause.toString());
            context.close();
        }
    }
}
