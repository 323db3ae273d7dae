package io.spg99.control.sql;

import io.spg99.catalog.access.KeptAnswers;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ClientGone;
import io.spg99.control.http.RequestBodies;
import io.spg99.control.http.Route;
import io.spg99.control.http.SqlTimeouts;
import io.spg99.control.rule.SqlNeed;
import io.spg99.control.sql.runner.CsvExport;
import io.spg99.control.sql.runner.CsvImport;
import io.spg99.control.sql.runner.SqlEgress;
import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.control.sql.runner.SqlOutcome;
import io.spg99.control.sql.runner.SqlRequest;
import io.spg99.control.sql.runner.SqlRunner;
import io.spg99.control.sql.runner.SqlSettings;
import io.spg99.control.sql.runner.SqlWork;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Streams CSV out of a query and into a table, as the tenant's user and within the limits of {@link SqlRoutes}. */
public final class CsvRoutes {

    /** A file takes no memory. A larger one would rarely be loaded within the time limit. */
    private static final long MAX_FILE_BYTES = 1L << 30;

    /** PostgreSQL would cut a longer name, and so might find another table. */
    private static final int MAX_NAME_BYTES = 63;

    private static final String LABEL = "Spg99-Label";

    private final SqlRunner runner;
    private final SqlRoutes sql;
    private final KeptAnswers answers;
    private final SqlSettings settings;
    private final Materializer materializer;

    public CsvRoutes(SqlRunner runner, SqlRoutes sql, KeptAnswers answers) {
        this.runner = runner;
        this.sql = sql;
        this.answers = answers;
        this.settings = runner.settings();
        this.materializer = SystemMaterializer.get(runner.system()).materializer();
    }

    public List<Route> routes() {
        String database = "/v2/tenants/{tenant}/dbs/{database}";
        return List.of(
                Route.post(
                                database + "/export",
                                request -> sql.tenantLogin(request).thenCompose(login -> export(request, login)))
                        .needsSql(SqlNeed.ANY)
                        .query("exact")
                        .body(List.of(SqlBody.QUERY, SqlBody.PARAMS))
                        .raw(),
                Route.post(
                                database + "/import",
                                request -> sql.tenantLogin(request).thenCompose(login -> load(request, login)))
                        .needsSql(SqlNeed.WRITING)
                        .query("schema", "table", "create")
                        .raw());
    }

    private CompletionStage<HttpResponse> export(ApiRequest request, SqlLogin login) {
        HttpRequest http = request.http();
        long bytes = http.entity().getContentLengthOption().orElse(settings.maxRequestBytes());
        if (bytes > settings.maxRequestBytes()) {
            return sql.refuse(request, ApiError.tooLarge(settings.maxRequestBytes()));
        }
        boolean isExact = request.query("exact").isEmpty() || request.flag("exact");
        new SqlTimeouts(settings).extend(http);
        SqlEgress egress = sql.egress();
        AtomicBoolean admitted = new AtomicBoolean();
        Supplier<CompletionStage<SqlRequest>> read = () -> {
            admitted.set(true);
            return RequestBodies.read(http, settings.maxRequestBytes(), materializer)
                    .thenApply(json -> new SqlBody(request, json.toArray()).statement())
                    .thenApply(query -> new SqlRequest(login, CsvExport.work(query), egress));
        };
        return runner.export(login, bytes, read, ClientGone.of(http), isExact).thenCompose(answer -> switch (answer) {
            case CsvExport.Begun begun -> CompletableFuture.completedStage(file(begun.csv(), egress));
            case CsvExport.NotBegun refused -> respond(http, admitted.get(), refused.why(), egress);
        });
    }

    private static HttpResponse file(Source<ByteString, ?> csv, SqlEgress egress) {
        Source<ByteString, ?> counted = csv.map(piece -> {
            egress.sent(piece.size());
            return piece;
        });
        return HttpResponse.create()
                .addHeader(RawHeader.create("Cache-Control", "no-store"))
                .addHeader(RawHeader.create("X-Content-Type-Options", "nosniff"))
                .addHeader(RawHeader.create("Content-Disposition", "attachment; filename=\"export.csv\""))
                .withEntity(HttpEntities.createChunked(ContentTypes.TEXT_CSV_UTF8, counted));
    }

    private CompletionStage<HttpResponse> load(ApiRequest request, SqlLogin login) {
        HttpRequest http = request.http();
        if (http.entity().getContentLengthOption().orElse(0) > MAX_FILE_BYTES) {
            return sql.refuse(request, ApiError.tooLarge(MAX_FILE_BYTES));
        }
        if (request.header("Idempotency-Key").isPresent()) {
            return sql.refuse(
                    request,
                    ApiError.badField(
                            "Idempotency-Key",
                            "an import does not support the header \"Idempotency-Key\": remove it, and check the table"
                                    + " before you retry"));
        }
        Optional<String> label = request.header(LABEL);
        if (label.filter(CsvImport.LABEL.asMatchPredicate().negate()).isPresent()) {
            return sql.refuse(
                    request,
                    ApiError.badField(
                            LABEL,
                            "header \"" + LABEL + "\" must have 1 to 64 letters, digits, hyphens or underscores"));
        }
        Duration longest = new SqlTimeouts(settings).extend(http);
        SqlIdempotency kept = new SqlIdempotency(answers, request);
        SqlEgress egress = sql.egress();
        AtomicBoolean admitted = new AtomicBoolean();
        Supplier<CompletionStage<SqlRunner.Upload>> read = () -> {
            admitted.set(true);
            return upload(request, login, egress)
                    .thenCompose(upload -> label.map(text -> kept.claimLabel(text, longest)
                                    .thenApply(first -> upload)
                                    .exceptionallyCompose(failure -> refuse(upload.file(), failure)))
                            .orElseGet(() -> CompletableFuture.completedStage(upload)));
        };
        return runner.load(login, read, ClientGone.of(http))
                .thenCompose(outcome -> kept.settle(outcome, SqlResponses.of(outcome, settings))
                        .thenCompose(settled -> respond(http, admitted.get(), outcome, egress)));
    }

    /** Reads the rest of the file first, because a client that is answered while it sends may never see the answer. */
    private <T> CompletionStage<T> refuse(Source<ByteString, ?> file, Throwable refusal) {
        return file.onErrorComplete()
                .run(materializer)
                .thenCompose(discarded -> CompletableFuture.failedStage(refusal));
    }

    /** Reads the first piece of the file, because the statement needs the names in its header. */
    private CompletionStage<SqlRunner.Upload> upload(ApiRequest request, SqlLogin login, SqlEgress egress) {
        return request.http()
                .entity()
                .withSizeLimit(MAX_FILE_BYTES)
                .getDataBytes()
                .completionTimeout(settings.timeLimit())
                .groupedWeighted(CsvImport.PIECE_BYTES, piece -> (long) piece.size())
                .map(pieces -> pieces.stream().reduce(ByteString.emptyByteString(), ByteString::concat))
                .prefixAndTail(1)
                .runWith(Sink.head(), materializer)
                .exceptionallyCompose(failure -> CompletableFuture.failedStage(
                        ApiError.badRequest("the file did not arrive completely: send it again")))
                .thenCompose(firstAndMore -> {
                    Source<ByteString, ?> file =
                            Source.from(firstAndMore.first()).concat(firstAndMore.second());
                    try {
                        SqlWork work =
                                work(request, firstAndMore.first().stream().findFirst());
                        return CompletableFuture.completedStage(
                                new SqlRunner.Upload(new SqlRequest(login, work, egress), file));
                    } catch (ApiError refusal) {
                        return refuse(file, refusal);
                    }
                });
    }

    private static SqlWork work(ApiRequest request, Optional<ByteString> firstPiece) {
        String table = name(request, "table").orElseThrow(() -> ApiError.parameter("table", "is missing"));
        List<String> columns = firstPiece
                .flatMap(CsvImport::columns)
                .orElseThrow(() -> ApiError.badRequest("the first line of the file must have a name for each column,"
                        + " in UTF-8 and separated by commas"));
        List<String> types = request.query("create")
                .map(list -> List.of(list.split(",", -1)))
                .orElse(List.of());
        if (!types.isEmpty() && (types.size() != columns.size() || !CsvImport.TYPES.containsAll(types))) {
            throw ApiError.parameter(
                    "create",
                    "must have a type for each of the " + columns.size() + " columns; the types are "
                            + String.join(", ", CsvImport.TYPES));
        }
        return CsvImport.work(name(request, "schema"), table, columns, types, request.header(LABEL));
    }

    private static Optional<String> name(ApiRequest request, String parameter) {
        Optional<String> name = request.query(parameter);
        if (name.filter(text -> text.isEmpty()
                        || text.indexOf(0) >= 0
                        || text.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES)
                .isPresent()) {
            throw ApiError.parameter(parameter, "must be a name of 1 to " + MAX_NAME_BYTES + " bytes");
        }
        return name;
    }

    /** @param wasRead whether the request's body was read */
    private CompletionStage<HttpResponse> respond(
            HttpRequest http, boolean wasRead, SqlOutcome outcome, SqlEgress egress) {
        HttpResponse response = SqlResponses.counted(SqlResponses.of(outcome, settings), egress);
        return wasRead
                ? CompletableFuture.completedStage(response)
                : RequestBodies.discard(http, materializer).thenApply(done -> response);
    }
}
