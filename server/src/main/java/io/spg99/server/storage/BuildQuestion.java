package io.spg99.server.storage;

import io.spg99.base.actor.WireNames;
import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import io.spg99.compute.job.CronExtension;
import io.spg99.control.operation.NodeBuilds;
import io.spg99.operations.health.HealthReporter;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import io.spg99.server.member.NodeMessage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks each compute node and Pageserver for its PostgreSQL builds, through its {@link HealthReporter}. A node reads its
 * directories for each answer, so that a build counts as soon as an operator has added it.
 */
public final class BuildQuestion {

    private static final Logger LOG = LoggerFactory.getLogger(BuildQuestion.class);

    /** This is enough for the names of about 800 extensions. One message carries those of all builds. */
    private static final int EXTENSION_BYTES = 10_000;

    static final ServiceKey<Request> KEY = WireNames.serviceKey(Request.class, "spg99-build-reporter");

    /** A node first copies a build that was just added. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

    record Request(ActorRef<Report> replyTo) implements HealthReporter.Question, NodeMessage {

        @Override
        public void answer(HealthReporter.Sources node) {
            var _ = Blocking.run(
                            node.blocking(),
                            () -> new NodeBuilds(
                                    node.name(),
                                    node.pageserver(),
                                    read(node.builds().get())))
                    .thenAccept(builds -> replyTo.tell(new Report(builds)))
                    .exceptionally(failure -> {
                        LOG.warn(
                                "cannot list the PostgreSQL builds of this node: {}",
                                String.valueOf(failure.getCause()));
                        return null;
                    });
        }
    }

    record Report(NodeBuilds builds) implements NodeMessage {}

    private BuildQuestion() {}

    public static CompletionStage<Stream<NodeBuilds>> askAll(ActorSystem<?> system) {
        return NodeQuestions.<Request, Report>askAll(system, KEY, Request::new, ANSWER_LIMIT)
                .thenApply(all -> all.map(Report::builds).sorted(Comparator.comparing(NodeBuilds::node)));
    }

    /** Blocks while it reads the builds' directories. */
    static List<NodeBuilds.Build> read(PostgresBuilds installed) throws IOException {
        Set<String> names = new LinkedHashSet<>();
        PostgresMajor.ALL.forEach(
                major -> installed.preferred(major, any -> true).ifPresent(names::add));
        names.addAll(installed.names());
        List<NodeBuilds.Build> builds = new ArrayList<>();
        for (String name : names) {
            // Beside an installed build, the bundled one is not unpacked before a database needs it.
            boolean packed =
                    name.equals(PostgresBuilds.BUNDLED) && installed.standard().isInstalled();
            builds.add(packed ? new NodeBuilds.Build(name, Set.of(), List.of()) : read(name, installed.named(name)));
        }
        return builds;
    }

    private static NodeBuilds.Build read(String name, PostgresBinaries build) throws IOException {
        Set<String> extensions = FileTree.children(build.extensions()).stream()
                .map(file -> file.getFileName().toString())
                .filter(file -> file.endsWith(".control"))
                .map(file -> file.substring(0, file.lastIndexOf('.')))
                .collect(Collectors.toCollection(HashSet::new));
        // A build gets this extension at its first use.
        extensions.add(CronExtension.NAME);
        return new NodeBuilds.Build(name, fitting(name, extensions), build.missingUpgradePrograms());
    }

    private static Set<String> fitting(String build, Set<String> extensions) {
        Set<String> kept = new HashSet<>();
        int bytes = 0;
        for (String extension : new TreeSet<>(extensions)) {
            bytes += extension.getBytes(StandardCharsets.UTF_8).length;
            if (bytes > EXTENSION_BYTES) {
                LOG.warn(
                        "a build has too many extensions, so the last ones count as missing: build={} from={}",
                        build,
                        extension);
                break;
            }
            kept.add(extension);
        }
        return kept;
    }
}
