package io.spg99.control.sql.runner;

import io.spg99.pgwire.BackendMessage;
import io.spg99.settings.CsvField;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.apache.pekko.util.ByteStringBuilder;
import org.reactivestreams.Subscriber;

/**
 * Turns the rows of one query into CSV while they arrive. PostgreSQL is read only as fast as the client reads, so the
 * memory is that of a few pieces and of the largest row.
 */
public final class CsvExport implements RowTransfer {

    public sealed interface Answer {}

    /** The file has begun. If the query fails later, the source ends with {@link #FAILED} and then fails. */
    public record Begun(Source<ByteString, ?> csv) implements Answer {}

    /** The query failed before the first piece was full. */
    public record NotBegun(SqlOutcome why) implements Answer {}

    /** Begins the last line of a file that is incomplete. Its quote is never closed, so that CSV readers refuse it. */
    private static final String FAILED = "\"EXPORT FAILED: ";

    /**
     * Under other settings, which a database or a role may have stored, a text can be read back as another value. The
     * Console's exact-text.js has the same ones. The time zone stays, because the style ISO writes the offset.
     */
    private static final List<SqlStatement> EXACT_TEXT = Stream.of(
                    "DateStyle = ISO",
                    "IntervalStyle = postgres",
                    "extra_float_digits = 3",
                    "bytea_output = hex",
                    "array_nulls = on",
                    "xmloption = content")
            .map(setting -> SqlStatement.around(SqlWork.PLATFORM_MARK + "SET LOCAL " + setting))
            .toList();

    private static final int PIECE_BYTES = 64 * 1024;

    /** The last line gets this long to reach the client, because the failure of a stream overtakes buffered data. */
    private static final Duration LAST_LINE_TIME = Duration.ofSeconds(1);

    private final Materializer materializer;
    private final boolean isExact;
    private final CompletableFuture<Pair<List<ByteString>, Source<ByteString, NotUsed>>> begun =
            new CompletableFuture<>();
    private final ByteStringBuilder pending = new ByteStringBuilder();
    private List<BackendMessage.Field> fields = List.of();

    /** @param isExact whether a text that looks like a formula stays as it is */
    CsvExport(Materializer materializer, boolean isExact) {
        this.isExact = isExact;
        this.materializer = materializer;
    }

    /** The transaction is read-only, because an export repeats a statement that its user has usually run before. */
    public static SqlWork work(SqlStatement query) {
        return SqlWork.transaction(
                "BEGIN READ ONLY",
                Stream.concat(EXACT_TEXT.stream(), Stream.of(query)).toList(),
                true,
                true);
    }

    @Override
    public synchronized boolean takes(BackendMessage message) {
        if (message instanceof BackendMessage.Fields described) {
            fields = described.fields();
            line(fields.stream().map(field -> cell(field.name(), false)).collect(Collectors.joining(",")));
            return true;
        }
        if (message instanceof BackendMessage.Row row) {
            List<String> values = new ArrayList<>(fields.size());
            for (BackendMessage.Field field : fields) {
                values.add(row.value()
                        .map(value -> cell(value.toString(StandardCharsets.UTF_8), CsvText.isNumeric(field.type())))
                        .orElse(""));
            }
            line(String.join(",", values));
            return true;
        }
        return false;
    }

    private String cell(String value, boolean isNumeric) {
        return isExact ? CsvField.exact(value) : CsvText.field(value, isNumeric);
    }

    private void line(String text) {
        pending.putBytes(text.getBytes(StandardCharsets.UTF_8))
                .putByte((byte) '\r')
                .putByte((byte) '\n');
    }

    @Override
    public Flow<ByteString, ByteString, ?> stage() {
        Subscriber<ByteString> file = Source.<ByteString>asSubscriber()
                // The outcome of the run says why a connection was lost.
                .onErrorComplete()
                .prefixAndTail(1)
                .toMat(Sink.foreach(begun::complete), Keep.left())
                .run(materializer);
        return Flow.of(ByteString.class)
                .alsoTo(Flow.of(ByteString.class)
                        .mapConcat(heard -> fullPieces())
                        .to(Sink.fromSubscriber(file)));
    }

    /** A large row is cut, because the buffers of a stream count elements and not bytes. */
    private synchronized List<ByteString> fullPieces() {
        List<ByteString> pieces = new ArrayList<>();
        if (pending.length() >= PIECE_BYTES) {
            ByteString all = rest();
            for (int start = 0; start < all.size(); start += PIECE_BYTES) {
                pieces.add(all.slice(start, start + PIECE_BYTES));
            }
        }
        return pieces;
    }

    private synchronized ByteString rest() {
        ByteString rest = pending.result();
        pending.clear();
        return rest;
    }

    /** @param outcome the outcome of the run that feeds this export */
    CompletionStage<Answer> answer(CompletionStage<SqlOutcome> outcome) {
        return begun.thenCompose(firstAndMore -> firstAndMore.first().isEmpty()
                ? outcome.thenApply(
                        ended -> ended instanceof SqlOutcome.Answered ? new Begun(end(ended)) : new NotBegun(ended))
                : CompletableFuture.completedStage(new Begun(Source.from(firstAndMore.first())
                        .concat(firstAndMore.second())
                        .concatLazy(Source.lazySource(
                                () -> Source.completionStage(outcome).flatMapConcat(this::end))))));
    }

    private Source<ByteString, NotUsed> end(SqlOutcome outcome) {
        return switch (outcome) {
            case SqlOutcome.Answered answered -> Source.single(rest());
            case SqlOutcome.Failed failed -> failed(failed.error().getOrDefault("message", "the query failed"));
            case SqlOutcome.Lost lost -> failed("the connection to the database was lost");
            case SqlOutcome.Limited limit ->
                failed(
                        switch (limit) {
                            case OUT_OF_TIME -> "the time limit was reached";
                            case ANSWER_TOO_LARGE -> "a row is too large";
                            case NO_MEMORY, TOO_MANY, TOO_MANY_OF_USER, TOO_MANY_OF_WRONG_PASSWORD ->
                                "the server has no memory for a row now";
                        });
        };
    }

    private static Source<ByteString, NotUsed> failed(String why) {
        return Source.single(
                        ByteString.fromString(FAILED + why.replace('"', '\'').replaceAll("\\R", " ")))
                .concatLazy(Source.lazySource(() -> Source.single(ByteString.emptyByteString())
                        .initialDelay(LAST_LINE_TIME)
                        .flatMapConcat(waited -> Source.<ByteString>failed(new Incomplete()))));
    }

    /** Aborts the response. The cause is not in the message, because it can quote a user's data, and this is logged. */
    private static final class Incomplete extends RuntimeException {
        Incomplete() {
            super("a CSV export failed after it had begun; its client was told why", null, false, false);
        }
    }
}
