package io.spg99.client.command.transfer;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Watch;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.SettingOptions;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportPlatform;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** Makes the API calls of an import, for the database that the command's first argument names. */
public final class ImportApi implements ImportPlatform {

    /** The field of a database that is not null while its import is unfinished. */
    public static final String FIELD = "import";

    /**
     * This length is below the API's limit. The end of a longer description has the name of the database or the file.
     */
    private static final int SOURCE_LENGTH = 150;

    private static final Duration REPORT_LIMIT = Duration.ofMinutes(2);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final Call call;
    private final DatabaseName name;

    /** It is true if this command copies the data, which can take long. */
    private boolean created;

    ImportApi(Call call) {
        this.call = call;
        this.name = call.database();
    }

    @Override
    public String name() {
        return name.toString();
    }

    @Override
    public Optional<Database> find() {
        return call.api().find(name.path()).map(database -> {
            Json mark = database.get(FIELD);
            return new Database(
                    database.text("id"),
                    mark.isNull() ? Optional.empty() : Optional.of(mark.text("status")),
                    mark.text("updated_at"),
                    database.text("state").equals("deleting"));
        });
    }

    @Override
    public int versionFor(Optional<Integer> sourceVersion) {
        MajorVersions offered = offered();
        int major = chosenVersion(call).orElseGet(() -> offered.forSource(sourceVersion));
        if (!offered.installed().contains(major)) {
            throw new TransferFailure("the platform does not offer PostgreSQL " + major
                    + (major > MajorVersions.BUNDLED && major <= MajorVersions.NEWEST_SOURCE
                            ? ": its operator can run '" + MajorVersions.addCommand(major) + "'"
                            : ""));
        }
        return major;
    }

    static Optional<Integer> chosenVersion(Call call) {
        return PostgresOptions.versionIn(PostgresOptions.addTo(Json.object(), call, "--postgres"));
    }

    private MajorVersions offered() {
        Json answer = call.api().get("/v2/database-settings");
        return new MajorVersions(
                (int) answer.number(PostgresOptions.VERSION),
                answer.items("postgres_versions").stream()
                        .map(version -> Integer.valueOf(version.text()))
                        .collect(Collectors.toSet()));
    }

    @Override
    public String create(String source, Optional<String> locale, Optional<Integer> sourceVersion) {
        String shown = Cells.plain(source.substring(Math.max(0, source.length() - SOURCE_LENGTH)));
        Json body = SettingOptions.read(call)
                .with("name", name.database())
                .with(FIELD, Json.object().with("source", shown));
        int major = versionFor(sourceVersion);
        if (major != offered().standard()) {
            body.with(PostgresOptions.VERSION, Json.parse(String.valueOf(major)));
        }
        String field = DatabaseSetting.LOCALE.field();
        if (locale.isPresent() && !body.has(field)) {
            body.with(field, locale.get());
        }
        String id = call.api().post(name.listPath(), body).text("id");
        created = true;
        return id;
    }

    @Override
    public void delete() {
        call.api().find(name.path()).ifPresent(database -> {
            if (!database.text("state").equals("deleting")) {
                if (database.isNull(FIELD)) {
                    throw Failure.failed("another import has just completed " + name);
                }
                call.api().call("DELETE", Api.query(DatabaseName.pathById(database), "force", "true"), Json.NULL);
            }
            Watch.gone(call, database, Json.NULL);
        });
    }

    @Override
    public long snapshotPosition() {
        try {
            String[] halves = call.api().get(name.path()).text("snapshot_lsn").split("/", -1);
            return halves.length == 2 ? (Long.parseLong(halves[0], 16) << 32) + Long.parseLong(halves[1], 16) : 0;
        } catch (Failure e) {
            if (e.isTemporary()) {
                return 0;
            }
            throw e;
        }
    }

    @Override
    public Endpoint endpoint() {
        return (created ? Dsn.forTransfer(call, name) : Dsn.of(call)).endpoint();
    }

    @Override
    public void turnOnJobs(Progress progress) {
        new ImportedJobs(call, progress).afterCutover();
    }

    @Override
    public void report(String databaseId, String status, Optional<String> error) {
        Json body = Json.object().with("database_id", databaseId).with("status", status);
        error.ifPresent(text -> body.with("error", text));
        // A restart of the control node must not waste a finished copy. The other reports may get lost.
        boolean needed = !status.equals(TransferTarget.RUNNING) && !status.equals(TransferTarget.FAILED);
        long end = System.nanoTime() + (needed ? REPORT_LIMIT.toNanos() : 0);
        while (true) {
            try {
                put(name.path() + "/import-status", body);
                return;
            } catch (Failure e) {
                if (!e.isTemporary() || System.nanoTime() - end >= 0) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_PAUSE.toNanos());
            }
        }
    }

    private void put(String path, Json body) {
        Api.Answer answer = call.api().send("PUT", path, body.line());
        if (!answer.good()) {
            throw call.api().failure(path, answer);
        }
    }
}
