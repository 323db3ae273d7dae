package io.spg99.compute.cpu;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Derives a node's {@link CpuLoad} from readings of its counters. One thread adds readings, and any may ask. */
final class CpuLoadMeter {

    /** A shortage must show in each of this many parts of the period, so that one burst is none. */
    private static final int PARTS = 4;

    private static final Duration INTERVAL = CpuLoad.PERIOD.dividedBy(PARTS);

    /** A smaller change of the node's share is not published, because each change is sent to the other nodes. */
    private static final double LEAST_CHANGE = 0.03;

    /** Nanoseconds since a server's start. */
    private record Counters(long used, long withheld) {
        static final Counters NONE = new Counters(0, 0);
    }

    private record Reading(long nanos, MachineCpus machine, Map<CpuAccount, Counters> servers) {}

    private record Demand(CpuLoad load, Map<CpuAccount, Double> ofServers) {}

    /** The oldest comes first. */
    private final List<Reading> readings = new ArrayList<>();

    private volatile Optional<Demand> published = Optional.empty();

    boolean isDue(long now) {
        return readings.isEmpty() || now - readings.getLast().nanos() >= INTERVAL.toNanos();
    }

    void add(long now, MachineCpus machine, Collection<CpuAccount> accounts) {
        // Another quota may come with another counter.
        readings.removeIf(reading -> reading.machine().count() != machine.count());
        readings.add(new Reading(
                now,
                machine,
                accounts.stream()
                        .collect(Collectors.toMap(
                                account -> account,
                                account -> new Counters(
                                        account.usedNanos(), account.withheld().toNanos())))));
        if (readings.size() > PARTS + 1) {
            readings.removeFirst();
        }
        if (readings.size() > 1) {
            Demand demand = between(readings.getFirst(), readings.getLast(), isShortThroughout());
            if (load().filter(known -> isAboutTheSame(known, demand.load())).isEmpty()) {
                published = Optional.of(demand);
            }
        }
    }

    private boolean isShortThroughout() {
        return readings.size() > PARTS
                && IntStream.range(0, PARTS)
                        .allMatch(part -> between(readings.get(part), readings.get(part + 1), false)
                                .load()
                                .lacksTime());
    }

    private static boolean isAboutTheSame(CpuLoad one, CpuLoad other) {
        return !one.shortage()
                && !other.shortage()
                && one.cpus() == other.cpus()
                && Math.abs(one.share() - other.share()) < LEAST_CHANGE;
    }

    private static Demand between(Reading first, Reading last, boolean shortage) {
        double elapsed = last.nanos() - first.nanos();
        double wanted = Math.max(0, last.machine().busyNanos() - first.machine().busyNanos()) / elapsed;
        double ofDatabases = 0;
        Map<CpuAccount, Double> ofServers = new HashMap<>();
        for (Map.Entry<CpuAccount, Counters> server : last.servers().entrySet()) {
            Counters before = first.servers().getOrDefault(server.getKey(), Counters.NONE);
            double used = (server.getValue().used() - before.used()) / elapsed;
            double withheld = (server.getValue().withheld() - before.withheld()) / elapsed;
            double own = CpuLoad.wantedBy(used, withheld, server.getKey().size());
            ofServers.put(server.getKey(), own);
            wanted += own - used;
            ofDatabases += own;
        }
        double ofSecond = ofServers.values().stream()
                .sorted(Comparator.reverseOrder())
                .skip(1)
                .findFirst()
                .orElse(0.0);
        return new Demand(new CpuLoad(last.machine().count(), wanted, ofDatabases, ofSecond, shortage), ofServers);
    }

    /** It is empty for the first seconds. */
    Optional<CpuLoad> load() {
        return published.map(Demand::load);
    }

    /** Returns the server's part of {@link CpuLoad#ofDatabases}. */
    double wantedBy(CpuAccount account) {
        return published
                .map(demand -> demand.ofServers().getOrDefault(account, 0.0))
                .orElse(0.0);
    }
}
