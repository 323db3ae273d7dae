package io.spg99.control.sql.runner;

import io.spg99.base.text.Quoting;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.ClientMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.SourceQueueWithComplete;
import org.apache.pekko.util.ByteString;

/** Feeds a CSV file to {@code COPY FROM STDIN} while it arrives, and only as fast as PostgreSQL takes it. */
public final class CsvImport implements RowTransfer {

    /** The file is passed on in pieces of about this size. The first one must contain the header. */
    public static final int PIECE_BYTES = 128 * 1024;

    /** The types that the columns of a new table can have. */
    public static final List<String> TYPES =
            List.of("text", "bigint", "numeric", "boolean", "date", "timestamp", "timestamptz", "uuid", "jsonb");

    public static final Pattern LABEL = Pattern.compile("[A-Za-z0-9_-]{1,64}");

    private static final SqlFailure BROKEN_FILE = SqlFailure.own(
            "22P04",
            "the file did not arrive completely or is too large, so nothing was imported",
            "Send it again, or use psql's \\copy.");

    private final Source<ByteString, ?> file;
    private final CompletableFuture<SourceQueueWithComplete<ByteString>> toServer = new CompletableFuture<>();

    /** Whether PostgreSQL has asked for the data; false if the run ended before that. */
    private final CompletableFuture<Boolean> wanted = new CompletableFuture<>();

    CsvImport(Source<ByteString, ?> file) {
        this.file = file;
    }

    /** The names in the header; empty unless the file begins with a line of names. */
    public static Optional<List<String>> columns(ByteString firstPiece) {
        return CsvText.firstRecord(firstPiece.utf8String(), firstPiece.size() < PIECE_BYTES)
                .filter(names -> names.stream().noneMatch(name -> name.isEmpty() || name.indexOf(0) >= 0));
    }

    /**
     * @param types one of {@link #TYPES} for each column if the table is to be created, else none
     * @param label matches {@link #LABEL} and begins the statement as a comment, so that its sender can cancel it.
     *     While COPY waits, the rest of the file is not read, and so the end of the sender's connection is not noticed.
     */
    public static SqlWork work(
            Optional<String> schema, String table, List<String> columns, List<String> types, Optional<String> label) {
        if (label.filter(LABEL.asMatchPredicate().negate()).isPresent()) {
            throw new IllegalArgumentException("a label must match " + LABEL);
        }
        if (!TYPES.containsAll(types)) {
            throw new IllegalArgumentException("a column type is not one of " + TYPES);
        }
        String target = schema.map(name -> Quoting.identifier(name) + ".").orElse("") + Quoting.identifier(table);
        List<String> names = columns.stream().map(Quoting::identifier).toList();
        List<SqlStatement> statements = new ArrayList<>();
        // Otherwise the NULL in an exported array could be stored as a text.
        statements.add(SqlStatement.around(SqlWork.PLATFORM_MARK + "SET LOCAL array_nulls = on"));
        if (!types.isEmpty()) {
            statements.add(SqlStatement.around(IntStream.range(0, names.size())
                    .mapToObj(i -> names.get(i) + " " + builtIn(types.get(i)))
                    .collect(Collectors.joining(", ", "CREATE TABLE " + target + " (", ")"))));
        }
        statements.add(SqlWork.statement(
                label.map(text -> "/* import " + text + " */ ").orElse("") + "COPY " + target + " ("
                        + String.join(", ", names) + ") FROM STDIN (FORMAT csv, HEADER)",
                0));
        SqlWork transaction = SqlWork.transaction("BEGIN", statements, false, false);
        List<List<SqlStatement>> turns = new ArrayList<>(transaction.turns());
        if (types.isEmpty()) {
            // These statements need their own turn, because PostgreSQL takes no statement while COPY waits for data.
            turns.add(1, ImportedSequences.advance(target, columns));
        }
        return new SqlWork(turns, new SqlWork.Form(false, false, false, false), 0);
    }

    /** The search path may find a role's domain of the same name first. A keyword always means the built-in type. */
    private static String builtIn(String type) {
        return type.equals("bigint") || type.equals("boolean") ? type : "pg_catalog." + type;
    }

    @Override
    public boolean takes(BackendMessage message) {
        return message == BackendMessage.Bare.COPY_IN && wanted.complete(true);
    }

    @Override
    public Flow<ByteString, ByteString, ?> stage() {
        return Flow.of(ByteString.class)
                // An empty reply must not wait behind the data: a server that sends notices would then stop reading.
                .filter(reply -> !reply.isEmpty())
                .merge(
                        Source.<ByteString>queue(1, OverflowStrategy.backpressure())
                                .mapMaterializedValue(toServer::complete),
                        true);
    }

    /**
     * Reads the file to its end even if the run fails, because a client that is answered while it sends may never see
     * the answer.
     *
     * @param stop keeps the run from committing
     */
    CompletionStage<SqlOutcome> feed(
            CompletionStage<SqlOutcome> outcome, Consumer<SqlFailure> stop, Materializer materializer) {
        outcome.thenRun(() -> wanted.complete(false));
        return file.map(new CsvEndMarkers()::quoted)
                .mapAsync(
                        1, piece -> send(GatewayConnector.bytes(out -> ClientMessages.copyData(out, piece.toArray()))))
                .run(materializer)
                .handle((done, failure) -> {
                    if (failure != null) {
                        stop.accept(BROKEN_FILE);
                    }
                    return end(failure == null);
                })
                .thenCompose(this::send)
                .thenCompose(sent -> outcome);
    }

    private static ByteString end(boolean isComplete) {
        return GatewayConnector.bytes(out -> {
            if (isComplete) {
                ClientMessages.copyDone(out);
            } else {
                ClientMessages.copyFail(out, "the file is incomplete");
            }
            // PostgreSQL has ignored the Sync that it read while it waited for the data.
            ClientMessages.sync(out);
        });
    }

    /** Never fails: if the connection has ended, the outcome of the run says why. */
    private CompletionStage<Done> send(ByteString messages) {
        return wanted.thenCompose(isWanted -> isWanted
                ? toServer.thenCompose(queue -> queue.offer(messages)).handle((offered, failure) -> Done.getInstance())
                : CompletableFuture.completedStage(Done.getInstance()));
    }
}
