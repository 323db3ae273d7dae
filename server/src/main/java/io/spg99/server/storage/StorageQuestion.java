package io.spg99.server.storage;

import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Statistic;
import io.micrometer.core.instrument.Timer;
import io.spg99.base.actor.WireNames;
import io.spg99.base.thread.Blocking;
import io.spg99.control.cluster.ClusterNodes.NodeStorage;
import io.spg99.control.cluster.ComputeDisk;
import io.spg99.operations.health.HealthReporter;
import io.spg99.server.member.NodeMessage;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.jspecify.annotations.Nullable;

/**
 * Asks each node that uses object storage about its page cache, page reads and bucket requests. Their {@link
 * HealthReporter}s answer it from the nodes' metrics.
 */
public final class StorageQuestion {

    static final ServiceKey<Request> KEY = WireNames.serviceKey(Request.class, "spg99-storage-reporter");

    /** A person waits for the answer, so a node that is slower is left out. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    /** One gauge asks a disk, and the Console asks again and again. A disk that hangs must hold up no other work. */
    private static final Executor READER = Blocking.pool(
            1,
            Duration.ofSeconds(30),
            1000,
            Thread.ofPlatform().daemon().name("storage-figures").factory());

    record Request(ActorRef<Report> replyTo) implements HealthReporter.Question, NodeMessage {

        @Override
        public void answer(HealthReporter.Sources node) {
            var _ = Blocking.run(
                            READER,
                            () -> new Report(read(node.name(), node.meters()), disk(node.name(), node.meters())))
                    .thenAccept(replyTo::tell);
        }
    }

    /** @param disk null if the node runs no databases */
    record Report(NodeStorage storage, @Nullable ComputeDisk disk) implements NodeMessage {}

    private StorageQuestion() {}

    public static CompletionStage<List<NodeStorage>> askAll(ActorSystem<?> system) {
        return reports(system).thenApply(all -> all.map(Report::storage).toList());
    }

    public static CompletionStage<List<ComputeDisk>> askDisks(ActorSystem<?> system) {
        return reports(system)
                .thenApply(all ->
                        all.flatMap(report -> Stream.ofNullable(report.disk())).toList());
    }

    /** Returns the reports of all nodes that answer in time, sorted by name. */
    private static CompletionStage<Stream<Report>> reports(ActorSystem<?> system) {
        return NodeQuestions.<Request, Report>askAll(system, KEY, Request::new, ANSWER_LIMIT)
                .thenApply(all -> all.sorted(
                        Comparator.comparing(report -> report.storage().name())));
    }

    private static @Nullable ComputeDisk disk(String node, MeterRegistry meters) {
        String free = "spg99.read.through.disk.free.bytes";
        return meters.find(free).gauge() == null
                ? null
                : new ComputeDisk(
                        node,
                        count(meters, free),
                        count(meters, "spg99.read.through.resident.bytes"),
                        count(meters, "spg99.read.through.borrowed.bytes"));
    }

    private static NodeStorage read(String node, MeterRegistry meters) {
        return new NodeStorage(
                node,
                count(meters, "spg99.page.cache.reads", "result", "hit"),
                count(meters, "spg99.page.cache.reads", "result", "miss"),
                count(meters, "spg99.page.cache.bytes"),
                count(meters, "spg99.page.cache.limit.bytes"),
                count(meters, "spg99.page.reads", "source", "pageserver"),
                readSeconds(meters, "pageserver"),
                count(meters, "spg99.page.reads", "source", "bucket"),
                readSeconds(meters, "bucket"),
                count(meters, "spg99.object.storage.requests"));
    }

    /** Returns the sum of all counters or gauges that match, or of the counts of such timers, or 0 if there is none. */
    private static long count(MeterRegistry meters, String name, String... tags) {
        return (long) meters.find(name).tags(tags).meters().stream()
                .flatMap(meter -> StreamSupport.stream(meter.measure().spliterator(), false))
                .filter(value -> value.getStatistic() == Statistic.COUNT || value.getStatistic() == Statistic.VALUE)
                .mapToDouble(Measurement::getValue)
                .sum();
    }

    private static double readSeconds(MeterRegistry meters, String source) {
        Timer timer = meters.find("spg99.page.reads").tag("source", source).timer();
        return timer == null ? 0 : timer.totalTime(TimeUnit.SECONDS);
    }
}
