package io.spg99.compute.log;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.PostgresMajor;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Selects the lines of a server's log that its tenant has caused, and keeps them until they are taken. Lines above the
 * rate limit are counted and dropped, because a slow reader would block the server.
 */
public final class TenantLog {

    /** The {@code log_line_prefix} that this class expects. */
    public static final String PREFIX = "[%p] %b %e ";

    /** A line with that prefix. Further lines of the same message begin with a tab. */
    private static final Pattern LINE = Pattern.compile(
            "\\[(\\d{1,9})] ([a-z ]+) ([0-9A-Z]{5}) (PANIC|FATAL|ERROR|WARNING|LOG):  (.*)", Pattern.DOTALL);

    /** The library spg99_errors writes the process id and its statement behind this, before the line of an error. */
    private static final String STATEMENT_MARK = "spg99_statement ";

    private static final Pattern STATEMENT = Pattern.compile(STATEMENT_MARK + "(\\d{1,9}) (.*)", Pattern.DOTALL);

    /** Statements that wait for their error. Only lines of other processes can come between the two. */
    private static final int ANNOUNCED = 64;

    private static final String NO_ERROR = "00000";

    /** The kinds of process that run the tenant's statements and functions. */
    private static final Set<String> TENANTS = Set.of(
            "client backend",
            "parallel worker",
            "autovacuum worker",
            "logical replication apply worker",
            "logical replication parallel worker",
            "logical replication tablesync worker");

    /**
     * The errors for ended server connections, and for logins of the Gateway that came too early. Clients notice
     * neither. A line of the severity LOG with such a code says who has ended a session.
     */
    private static final Set<String> BEHIND_THE_GATEWAY = Set.of("57P01", "57P03", "28000", "3D000");

    /** The postmaster reports with these words that a process has crashed, or was killed for lack of memory. */
    private static final List<String> CRASHED =
            PostgresMajor.ALL.stream().map(PostgresMajor::crashMessage).toList();

    /** The prefix of lines from our libraries to the agent, which tenants do not see. */
    private static final String PLATFORM = "spg99_";

    /** Characters of a message that are kept. */
    static final int MESSAGE_LIMIT = 2000;

    /** More is read than kept, so that a password at the end of what is kept is still recognized. */
    private static final int READ_LIMIT = MESSAGE_LIMIT + 500;

    /** The most lines that wait to be taken. This is also the largest burst. */
    static final int WAITING = 500;

    /** The most characters that are taken at once, because they travel in one message between nodes. */
    private static final int AT_ONCE = 50_000;

    /** The sustained rate limit, after a burst of {@link #WAITING} lines. */
    static final int PER_SECOND = 20;

    private static final Duration PER_LINE = Duration.ofSeconds(1).dividedBy(PER_SECOND);

    /**
     * A message as the server wrote it. Its text grows with each further line, up to {@link #READ_LIMIT}.
     *
     * @param statement empty if none belongs to it
     */
    private record Message(
            Instant at, String severity, String code, int process, StringBuilder text, String statement) {

        void append(String more) {
            text.append(more, 0, Math.min(more.length(), READ_LIMIT - text.length()));
        }
    }

    private final Clock clock;
    private final List<String> places;
    private final Deque<Message> waiting = new ArrayDeque<>();

    /** By process id, oldest first. */
    private final SequencedMap<Integer, String> announced = new LinkedHashMap<>();

    /**
     * The state of the rate limit. Each kept line advances it by {@link #PER_LINE}, but not beyond the present. It is
     * never more than {@link #WAITING} lines behind.
     */
    private Instant due = Instant.EPOCH;

    private long dropped;

    /** Whether the last message was kept, so that its further lines belong to the last one that waits. */
    private boolean open;

    /** @param places directories of this machine, which are hidden from the tenant */
    public TenantLog(Clock clock, List<String> places) {
        this.clock = clock;
        this.places = List.copyOf(places);
    }

    /**
     * Does not block.
     *
     * @return true if lines can be taken now, and none could before
     */
    public synchronized boolean accept(String line) {
        boolean none = waiting.isEmpty() && dropped == 0;
        keep(line);
        return none && !(waiting.isEmpty() && dropped == 0);
    }

    /** Whether the line only names the statement of the next error. No other log should get such a line. */
    public static boolean isStatement(String line) {
        return line.startsWith(STATEMENT_MARK);
    }

    private void keep(String line) {
        if (line.startsWith("\t")) {
            if (open) {
                waiting.getLast().append("\n" + line.substring(1));
            }
            return;
        }
        open = false;
        Matcher statement = STATEMENT.matcher(line);
        Matcher message = LINE.matcher(line);
        if (statement.matches()) {
            announced.putLast(Integer.valueOf(statement.group(1)), statement.group(2));
            if (announced.size() > ANNOUNCED) {
                announced.pollFirstEntry();
            }
        } else if (message.matches()) {
            begin(message);
        }
    }

    private void begin(Matcher parts) {
        int process = Integer.parseInt(parts.group(1));
        String statement = Objects.requireNonNullElse(announced.remove(process), "");
        String code = parts.group(3);
        if (!concerns(parts.group(2), parts.group(4), code, parts.group(5))) {
            return;
        }
        Instant now = clock.instant();
        Instant earliest = now.minus(PER_LINE.multipliedBy(WAITING));
        Instant next = (due.isBefore(earliest) || ClusterClock.isAhead(due, now) ? earliest : due).plus(PER_LINE);
        if (next.isAfter(now) || waiting.size() >= WAITING) {
            dropped++;
            return;
        }
        due = next;
        Message message = new Message(now, parts.group(4), code, process, new StringBuilder(), statement);
        message.append(parts.group(5));
        waiting.addLast(message);
        open = true;
    }

    private static boolean concerns(String process, String severity, String code, String message) {
        return process.equals("postmaster")
                ? CRASHED.stream().anyMatch(message::startsWith)
                : TENANTS.contains(process)
                        && (severity.equals("LOG") || !BEHIND_THE_GATEWAY.contains(code))
                        && !message.startsWith(PLATFORM)
                        && !PlatformStatements.areMeantBy(message);
    }

    private LogLine shown(Message message) {
        String text = PlatformStatements.withoutSessionValues(message.text().toString());
        for (String place : places) {
            text = text.replace(place, "…");
        }
        text = ShownText.withoutSecrets(ShownText.withoutSecretToken(text, message.statement()));
        text = ShownText.shortened(ShownText.harmless(text), MESSAGE_LIMIT);
        if (!message.statement().isEmpty()) {
            text += "\nSTATEMENT: " + ShownText.harmless(message.statement());
        }
        String code = message.code().equals(NO_ERROR) ? "" : message.code();
        return new LogLine(message.at(), message.severity(), code, message.process(), text);
    }

    /** The oldest lines that wait, as many as fit into one message; empty if there are none. */
    public synchronized List<LogLine> take() {
        List<LogLine> taken = new ArrayList<>();
        int size = 0;
        while (!waiting.isEmpty() && size < AT_ONCE) {
            LogLine line = shown(waiting.removeFirst());
            size += line.message().length();
            taken.add(line);
        }
        if (waiting.isEmpty()) {
            open = false;
            missing(dropped, clock.instant()).ifPresent(taken::add);
            dropped = 0;
        }
        return taken;
    }

    /** Returns the line that stands in for dropped lines. */
    public static Optional<LogLine> missing(long lines, Instant now) {
        return lines == 0
                ? Optional.empty()
                : Optional.of(
                        new LogLine(now, "LOG", "", 0, lines + " log lines were dropped because too many arrived"));
    }
}
