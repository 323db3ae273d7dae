package io.spg99.compute.balance;

import io.spg99.compute.capacity.MovableWriter;
import io.spg99.compute.capacity.WriterMoves;
import io.spg99.compute.cpu.CpuLoad;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Compute nodes with real {@link Balancer}s, around which the databases, the limits and the network are simulated. Each
 * node sees each other's report with a delay of its own. A step is five seconds.
 */
final class SimulatedCluster {

    static final int STEPS_PER_MINUTE = 12;
    static final long MIB = 1 << 20;

    private static final long STEP_NANOS = TimeUnit.MINUTES.toNanos(1) / STEPS_PER_MINUTE;
    private static final int PERIOD_STEPS = (int) (CpuLoad.PERIOD.toNanos() / STEP_NANOS);

    /** A report is up to this many steps old when it arrives. */
    private static final int OLDEST_REPORT = 3;

    /** The work beside the sessions, for each CPU that they use. */
    private static final double OVERHEAD = 0.05;

    static final class Database {
        final String id;
        final long bytes;

        /** The CPUs that it would use on a node of its own. */
        double demand;

        /** Whether it has so many sessions that any limit seems to withhold a whole node from it. */
        boolean queues;

        /** Whether it has a session that no handoff may end. */
        boolean pinned;

        int moves;
        private double wanted;
        private int staysUntil;

        Database(String id, double demand, long bytes) {
            this.id = id;
            this.demand = demand;
            this.bytes = bytes;
        }

        private double size() {
            return Math.clamp(Math.scalb(1.0, Math.getExponent(demand) + 1), 0.5, 8);
        }
    }

    final class Machine implements WriterMoves {
        final String name;
        final int cpus;
        final long memory;
        final List<Database> databases = new ArrayList<>();

        private final List<CpuLoad> samples = new ArrayList<>();

        /** Its latest reports, the newest first. They are empty while it is down. */
        private final List<Optional<Balance.Node>> reports = new ArrayList<>();

        private Balancer balancer;
        private boolean up = true;
        private boolean changed = true;
        private CpuLoad present;
        private long usedBytes;

        private @Nullable Database leaving;
        private String target = "";
        private int leavesAt;

        private Machine(String name, int cpus, long memory) {
            this.name = name;
            this.cpus = cpus;
            this.memory = memory;
            this.balancer = new Balancer(name, this, 0);
            this.present = new CpuLoad(cpus, 0, 0, 0, false);
        }

        void add(Database database) {
            databases.add(database);
            usedBytes += database.bytes;
            changed = true;
        }

        /** Returns the true demand as a share of the CPUs. The node itself knows only a part of it. */
        double load() {
            return demand() * (1 + OVERHEAD) / cpus;
        }

        private double demand() {
            return databases.stream().mapToDouble(database -> database.demand).sum();
        }

        /** Returns the CPUs above which the limits hold a database back. */
        private double limit() {
            double left = cpus * 0.875 / (1 + OVERHEAD);
            double[] demands =
                    databases.stream().mapToDouble(database -> database.demand).toArray();
            Arrays.sort(demands);
            for (int i = 0; i < demands.length; i++) {
                if (demands[i] > left / (demands.length - i)) {
                    return left / (demands.length - i);
                }
                left -= demands[i];
            }
            return Double.MAX_VALUE;
        }

        private CpuLoad measure() {
            if (changed) {
                double limit = limit();
                double used = 0;
                double wanted = 0;
                double first = 0;
                double second = 0;
                for (Database database : databases) {
                    double own = Math.min(database.demand, limit);
                    double most = database.queues && own < database.demand ? cpus : Math.min(database.demand, cpus);
                    database.wanted = CpuLoad.wantedBy(own, most - own, database.size());
                    used += own;
                    wanted += database.wanted;
                    second = Math.max(second, Math.min(first, database.wanted));
                    first = Math.max(first, database.wanted);
                }
                present = new CpuLoad(cpus, wanted + used * OVERHEAD, wanted, second, false);
                changed = false;
            }
            samples.addFirst(present);
            if (samples.size() > PERIOD_STEPS) {
                samples.removeLast();
            }
            return new CpuLoad(
                    cpus,
                    mean(CpuLoad::wanted),
                    mean(CpuLoad::ofDatabases),
                    mean(CpuLoad::ofSecond),
                    samples.size() == PERIOD_STEPS && samples.stream().allMatch(CpuLoad::lacksTime));
        }

        private double mean(ToDoubleFunction<CpuLoad> figure) {
            double sum = 0;
            for (CpuLoad sample : samples) {
                sum += figure.applyAsDouble(sample);
            }
            return sum / samples.size();
        }

        @Override
        public List<MovableWriter> movable() {
            return databases.stream()
                    .filter(database -> database.staysUntil <= step)
                    .map(database -> new MovableWriter(database.id, Optional.empty(), database.wanted, database.bytes))
                    .toList();
        }

        @Override
        public boolean askToMove(String databaseId, String node) {
            Optional<Database> writer = find(databaseId).filter(database -> database.staysUntil <= step);
            if (writer.isPresent() && leaving == null) {
                leaving = writer.get();
                target = node;
                leavesAt = step + 1 + random.nextInt(4);
            }
            return writer.isPresent();
        }

        @Override
        public void letStay(String databaseId) {
            leaving = null;
            find(databaseId).ifPresent(database -> database.staysUntil = step + 10 * STEPS_PER_MINUTE);
        }

        private Optional<Database> find(String databaseId) {
            return databases.stream()
                    .filter(database -> database.id.equals(databaseId))
                    .findAny();
        }

        private void finishHandoff() {
            Database writer = leaving;
            if (writer == null || step < leavesAt) {
                return;
            }
            Machine to = machines.get(Integer.parseInt(target));
            letStay(writer.id);
            if (!writer.pinned && to.up) {
                databases.remove(writer);
                usedBytes -= writer.bytes;
                changed = true;
                to.add(writer);
                writer.moves++;
                writer.staysUntil = step + 5 * STEPS_PER_MINUTE;
                arrivals.add(new Arrival(to.load(), to.usedBytes <= to.memory));
            }
        }
    }

    /** The state of a target just after a move. */
    record Arrival(double load, boolean hasMemory) {}

    final List<Machine> machines = new ArrayList<>();
    final List<Arrival> arrivals = new ArrayList<>();

    private final Random random;
    private final int[] delays;
    private int step;

    SimulatedCluster(Random random) {
        this.random = random;
        this.delays = random.ints(1009, 0, OLDEST_REPORT + 1).toArray();
    }

    Machine addMachine(int cpus, long memory) {
        Machine machine = new Machine(Integer.toString(machines.size()), cpus, memory);
        machines.add(machine);
        return machine;
    }

    /** Call this after a change of demands. */
    void onLoadChanged() {
        machines.forEach(machine -> machine.changed = true);
    }

    /** Its databases wake on any nodes that have memory, as after a real loss. */
    void fail(Machine machine) {
        machine.up = false;
        machine.leaving = null;
        for (Database database : machine.databases) {
            List<Machine> roomy = machines.stream()
                    .filter(other -> other.up && other.usedBytes + database.bytes <= other.memory * 0.9)
                    .toList();
            roomy.get(random.nextInt(roomy.size())).add(database);
        }
        machine.databases.clear();
        machine.usedBytes = 0;
    }

    void restart(Machine machine) {
        machine.up = true;
        machine.changed = true;
        machine.samples.clear();
        machine.balancer = new Balancer(machine.name, machine, step * STEP_NANOS);
    }

    /** Returns the number of moves in that time. */
    int run(int minutes) {
        int before = arrivals.size();
        for (int i = 0; i < minutes * STEPS_PER_MINUTE; i++) {
            step++;
            machines.forEach(Machine::finishHandoff);
            List<Optional<Balance.Node>> reports = machines.stream()
                    .map(machine -> machine.up ? Optional.of(report(machine)) : Optional.<Balance.Node>empty())
                    .toList();
            for (int number = 0; number < reports.size(); number++) {
                List<Optional<Balance.Node>> sent = machines.get(number).reports;
                sent.addFirst(reports.get(number));
                if (sent.size() > OLDEST_REPORT + 1) {
                    sent.removeLast();
                }
            }
        }
        return arrivals.size() - before;
    }

    private Balance.Node report(Machine machine) {
        List<Balance.Node> others = new ArrayList<>(machines.size());
        int link = machine.name.hashCode() * machines.size();
        Consumer<Balance.Node> receive = others::add;
        for (Machine other : machines) {
            int age = delays[Math.floorMod(link++, delays.length)];
            if (!other.equals(machine) && age < other.reports.size()) {
                other.reports.get(age).ifPresent(receive);
            }
        }
        long room = machine.memory - machine.usedBytes;
        Balancer.Facts facts = new Balancer.Facts(true, machine.measure(), room, Set.of());
        return new Balance.Node(machine.name, room, Set.of(), machine.balancer.next(facts, others, step * STEP_NANOS));
    }

    double busiest() {
        return machines.stream().mapToDouble(Machine::load).max().orElseThrow();
    }

    /** No placement can give the busiest node less than this. */
    double meanLoad() {
        return machines.stream()
                        .mapToDouble(machine -> machine.load() * machine.cpus)
                        .sum()
                / machines.stream()
                        .filter(machine -> machine.up)
                        .mapToInt(machine -> machine.cpus)
                        .sum();
    }

    List<Database> databases() {
        return machines.stream().flatMap(machine -> machine.databases.stream()).toList();
    }
}
