package io.spg99.operations.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.operations.pki.ClientTls;
import io.spg99.postgres.AddedBuild;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.MinorVersions;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Warns if new or existing databases run on the bundled PostgreSQL, which is compiled for size and not for speed. */
record BundledBuildCheck(CheckedNode target, BuildDirectories directories) implements DoctorCheck {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PAGE = 500;
    private static final int NAMES_SHOWN = 10;
    private static final Duration REQUEST_LIMIT = Duration.ofSeconds(10);

    /** No further page is read after this time, so that a large platform does not reach the doctor's own limit. */
    private static final Duration LIST_LIMIT = Duration.ofSeconds(20);

    private static final String SLOWER = "the bundled PostgreSQL, which needs about a third more CPU time";
    private static final String ADD =
            MinorVersions.remedy(PostgresMajor.BUNDLED) + " on each node with the role compute or pageserver";

    /** The API's list of all databases. */
    @FunctionalInterface
    interface Pages {
        JsonNode from(int offset) throws IOException;
    }

    @Override
    public String name() {
        return "postgres";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        List<CheckResult> findings = new ArrayList<>();
        Optional<AddedBuild> optimized = optimizedBuild();
        if (optimized.isEmpty()
                && (target.has("compute") || target.has("pageserver"))
                && target.settings().getString("spg99.compute.postgres.home").isEmpty()) {
            findings.add(warning("new databases run on " + SLOWER, "for production, " + ADD));
        }
        if (target.has("control") && target.runningProcess().isPresent()) {
            try {
                // A move to an older build would trade security fixes for speed.
                findings.add(askApi(optimized
                        .filter(build -> MinorVersions.missingFixes(build).isEmpty())
                        .map(AddedBuild::name)));
            } catch (IOException e) {
                findings.add(warning(
                        "the builds of the databases are unknown, because the API cannot be asked: " + e,
                        "check again when the platform is ready, as the user that runs it"));
            }
        }
        return findings;
    }

    private Optional<AddedBuild> optimizedBuild() throws IOException {
        for (BuildDirectories.Entry entry : directories.entries()) {
            try {
                if (!entry.hasOnlyClients()) {
                    AddedBuild build = AddedBuild.examine(entry.path(), OsUser.forPostgres());
                    if (build.major() == PostgresMajor.BUNDLED) {
                        return Optional.of(build);
                    }
                }
            } catch (IOException unusable) {
                // BuildCheck reports this failure.
            }
        }
        return Optional.empty();
    }

    /** A running control node leaves its address and a key in this file. */
    private CheckResult askApi(Optional<String> optimized) throws IOException {
        JsonNode access = JSON.readTree(target.data().resolve("dev.json").toFile());
        HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        if (access.hasNonNull("api_ca")) {
            client.sslContext(ClientTls.trusting(
                    Files.readString(Path.of(access.path("api_ca").asText()))));
        }
        try (HttpClient http = client.build()) {
            return databases(offset -> page(http, access, offset), optimized, LIST_LIMIT);
        }
    }

    private static JsonNode page(HttpClient http, JsonNode access, int offset) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(access.path("api_url").asText() + "/v2/dbs?limit=" + PAGE + "&offset=" + offset))
                .header("Authorization", "Bearer " + access.path("api_key").asText())
                .timeout(REQUEST_LIMIT)
                .build();
        try {
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IOException("it answers " + response.statusCode());
            }
            return JSON.readTree(response.body());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** @param optimized the build that the databases can move to, if this machine has one */
    CheckResult databases(Pages pages, Optional<String> optimized, Duration limit) throws IOException {
        long end = System.nanoTime() + limit.toNanos();
        List<String> names = new ArrayList<>();
        int bundled = 0;
        int read = 0;
        JsonNode page;
        do {
            page = pages.from(read);
            for (JsonNode database : page.path("items")) {
                read++;
                if (database.path("postgres_build").asText().equals(PostgresBuilds.BUNDLED)
                        && ++bundled <= NAMES_SHOWN) {
                    names.add(database.path("tenant").asText() + "/"
                            + database.path("name").asText());
                }
            }
        } while (!page.path("items").isEmpty() && read < page.path("total").asInt() && System.nanoTime() < end);
        String among = (read < page.path("total").asInt() ? "the first " : "")
                + read
                + (read == 1 ? " database" : " databases");
        if (bundled == 0) {
            return ok("of %s, none runs on the bundled PostgreSQL".formatted(among));
        }
        return warning(
                "of %s, %d %s on %s: %s%s"
                        .formatted(
                                among,
                                bundled,
                                bundled == 1 ? "runs" : "run",
                                SLOWER,
                                String.join(", ", names),
                                bundled > NAMES_SHOWN ? " and " + (bundled - NAMES_SHOWN) + " more" : ""),
                "%smove each with 'spg99 db set %s --postgres-build %s', which pauses it and drops its replication slots"
                        .formatted(
                                optimized.isPresent() ? "" : ADD + ", and then ",
                                names.getFirst(),
                                optimized.orElse("BUILD")));
    }
}
