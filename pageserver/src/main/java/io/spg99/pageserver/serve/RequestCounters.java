package io.spg99.pageserver.serve;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.snapshot.pages.PageRequest;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The metric {@code spg99_page_service_requests_total}. */
final class RequestCounters {

    enum Kind {
        BASEBACKUP,
        BLOCKS,
        OBJECT,
        /** A request that is malformed, or a connection without a member's certificate. */
        INVALID;

        static Kind of(PageRequest request) {
            return switch (request) {
                case PageRequest.Start start -> BASEBACKUP;
                case PageRequest.Blocks blocks -> BLOCKS;
                case PageRequest.WholeObject object -> OBJECT;
            };
        }
    }

    enum Outcome {
        OK,
        REFUSED,
        FAILED
    }

    private record Labels(Kind kind, Outcome outcome) {}

    private final MeterRegistry meters;
    private final Map<Labels, Counter> counters = new ConcurrentHashMap<>();

    RequestCounters(MeterRegistry meters) {
        this.meters = meters;
        for (Kind kind : List.of(Kind.BASEBACKUP, Kind.BLOCKS, Kind.OBJECT)) {
            counter(new Labels(kind, Outcome.OK));
        }
    }

    void count(Kind kind, Outcome outcome) {
        counter(new Labels(kind, outcome)).increment();
    }

    private Counter counter(Labels labels) {
        return counters.computeIfAbsent(
                labels,
                _ -> Counter.builder("spg99.page.service.requests")
                        .description("Requests of computes to this Pageserver")
                        .tag("request", labels.kind().name().toLowerCase(Locale.ROOT))
                        .tag("outcome", labels.outcome().name().toLowerCase(Locale.ROOT))
                        .register(meters));
    }
}
