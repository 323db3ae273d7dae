package io.spg99.tests.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;

/** A Prometheus server with the package's example configuration and alert rules. */
final class Prometheus implements AutoCloseable {

    private static final String PROGRAM = "prometheus";

    private final Process process;
    private final ApiClient api;

    Prometheus(ThreeMachines cluster) throws IOException {
        Path directory = Files.createTempDirectory(cluster.home(1), PROGRAM);
        Path supplied = cluster.terminal(1).installation().resolve("monitoring");
        Files.copy(supplied.resolve("alerts.yml"), directory.resolve("alerts.yml"));
        String configuration = Files.readString(supplied.resolve("prometheus.yml"));
        for (int machine : ThreeMachines.ALL) {
            configuration = configuration.replace(ThreeMachines.name(machine) + ":", cluster.address(machine) + ":");
        }
        if (!Rounds.all()) {
            configuration = configuration.replaceAll("_interval: \\w+", "_interval: 2s");
        }
        Files.writeString(directory.resolve("prometheus.yml"), configuration);
        String address = "127.0.0.1:" + ReservedPorts.next();
        process = new ProcessBuilder(
                        Program.find(PROGRAM).orElseThrow().toString(),
                        "--config.file=prometheus.yml",
                        "--storage.tsdb.path=data",
                        "--web.listen-address=" + address)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("prometheus.log").toFile())
                .start();
        api = new ApiClient("http://" + address, "none");
    }

    static boolean isInstalled() {
        return Program.find(PROGRAM).isPresent();
    }

    /** The labels of each alert that fires. */
    List<JsonNode> firing() {
        JsonNode alerts = api.get("/api/v1/alerts").body().required("data").required("alerts");
        return StreamSupport.stream(alerts.spliterator(), false)
                .filter(alert -> alert.path("state").asText().equals("firing"))
                .map(alert -> alert.path("labels"))
                .toList();
    }

    /** The number of nodes whose last scrape has succeeded. */
    int scraped() {
        return api.get("/api/v1/query?query=sum(up)")
                .body()
                .at("/data/result/0/value/1")
                .asInt();
    }

    @Override
    public void close() {
        Program.end(process, WaitLimits.HANG);
    }
}
