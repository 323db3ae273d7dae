package io.spg99.server.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.spg99.server.dev.DevPlatform;
import io.spg99.server.settings.SettingsFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ./spg99 dev}. */
@Command(
        name = "dev",
        description =
                "Run the whole platform in one process on local directories. It listens on the loopback address, unless SPG99_BIND names another.",
        footer = {"spg99 dev", "spg99 dev --data trial --gateway-port 5433 --idle-timeout 30s"},
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class DevCommand implements Callable<Integer> {

    /** A fixed port keeps the printed commands the same at every start. */
    private static final int CLUSTER_PORT = 17355;

    @Option(names = "--data", paramLabel = "DIR", description = "The data directory (default: ${DEFAULT-VALUE}).")
    private Path data = Path.of(".spg99");

    @Option(
            names = "--http-port",
            paramLabel = "N",
            description = "The port of the HTTP API, the Console and metrics (default: ${DEFAULT-VALUE}).")
    private int httpPort = 8080;

    @Option(
            names = "--gateway-port",
            paramLabel = "N",
            description = "The port of the Gateway, for psql and drivers (default: ${DEFAULT-VALUE}).")
    private int gatewayPort = 6432;

    @Option(
            names = "--idle-timeout",
            paramLabel = "T",
            description = "The idle timeout of the demo database, and the default for new databases:"
                    + " 30s, 5m, 1h, never (default: ${DEFAULT-VALUE}).")
    private String idleTimeout = "5m";

    @Option(
            names = "--safekeepers",
            paramLabel = "inside|external",
            defaultValue = "inside",
            description = "With external, you start the three Safekeepers as separate"
                    + " processes, with commands that dev prints" + " (default: ${DEFAULT-VALUE}).")
    private DevPlatform.Safekeepers safekeepers;

    @Option(
            names = "--cluster-port",
            paramLabel = "N",
            description = "The port at which other nodes join (default:"
                    + " 17355 with external Safekeepers, otherwise any free port).")
    private @Nullable Integer clusterPort;

    @Option(
            names = "--train",
            paramLabel = "ROUNDS",
            hidden = true,
            description = "Stop and wake the demo database this often, then exit."
                    + " The launcher uses it to record loaded classes.")
    private int train;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A settings file. docs/reference/settings.md lists the settings.")
    private @Nullable Path config;

    @Option(
            names = "--postgres-home",
            paramLabel = "DIR",
            description = "Run databases with the PostgreSQL 17 installed in DIR, and with its extensions, such as"
                    + " pgvector (default: SPG99_POSTGRES_HOME, else the bundled PostgreSQL).")
    private @Nullable Path postgresHome;

    @Mixin
    private final ImageOptions image = new ImageOptions();

    @Option(names = "--reset", description = "Delete all data in the data directory first.")
    private boolean reset;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        ConsoleLog.enable(false);
        DevPlatform platform = DevPlatform.start(
                new DevPlatform.Options(
                        data, httpPort, gatewayPort, safekeepers, clusterPort(), idleTimeout, settings(), reset),
                image.firstDatabase(),
                image.stock(),
                this::say);
        AtomicBoolean stopping = new AtomicBoolean();
        while (serve(platform, stopping)) {
            say("The cluster has removed this node, for example after the machine slept. Starting again …");
            platform = platform.startAgain(this::say);
        }
        return 0;
    }

    /** Returns true if the cluster has removed this node, and false after a clean shutdown. */
    private boolean serve(DevPlatform platform, AtomicBoolean stopping) throws IOException {
        platform.stopAtJvmShutdown(() -> stopping.set(true));
        try {
            say(platform.open());
            if (train > 0) {
                platform.train(train);
                return false;
            }
        } catch (IOException | RuntimeException e) {
            if (!stopping.get()) {
                throw e;
            }
        }
        platform.awaitEnd(this::say);
        return !stopping.get();
    }

    private Config settings() {
        // The launcher does not repeat a training that has failed, so only the start after it refuses a variable.
        Config file = train > 0 && config == null
                ? ConfigFactory.empty()
                : SettingsFile.readIfAny(Optional.ofNullable(config));
        return postgresHome == null
                ? file
                : file.withValue(SettingsFile.POSTGRES_HOME, ConfigValueFactory.fromAnyRef(postgresHome.toString()));
    }

    private int clusterPort() {
        if (clusterPort != null) {
            return clusterPort;
        }
        return safekeepers == DevPlatform.Safekeepers.EXTERNAL ? CLUSTER_PORT : 0;
    }

    private void say(String line) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(line);
        out.flush();
    }
}
