package io.spg99.compute.cpu;

import java.time.Duration;

/**
 * The CPUs of a compute node, and the mean demand for them in the last {@link #PERIOD}.
 *
 * @param wanted what the whole machine has used, and what the limits have withheld from its servers
 * @param ofDatabases the part of that which tenants' sessions have wanted
 * @param ofSecond the part that the second busiest server has wanted
 * @param shortage whether the node was {@linkplain #lacksTime short of CPU time} throughout the period
 */
public record CpuLoad(double cpus, double wanted, double ofDatabases, double ofSecond, boolean shortage) {

    public static final Duration PERIOD = Duration.ofSeconds(20);

    /** The limits begin at about this share, because they keep an eighth of a large machine idle. */
    public static final double SHORT = 0.85;

    /** A node takes further load up to this share. The gap to {@link #SHORT} keeps it from passing that load on. */
    public static final double ROOMY = 0.8;

    /** The limits always leave the databases this share, so below it they want no more than they get. */
    private static final double LEAST_OF_DATABASES = 0.25;

    /** Returns the demand as a share of the CPUs. It exceeds 1 if the limits withhold much. */
    public double share() {
        return wanted / cpus;
    }

    /** A machine that only other work keeps busy is not short, because no placement of databases would change that. */
    public boolean lacksTime() {
        return share() >= SHORT && ofDatabases >= LEAST_OF_DATABASES * cpus;
    }

    /**
     * Returns the CPUs with which a server counts. Sessions that queue at a limit all wait, however little more they
     * need. So the withheld time counts only up to the server's size, or up to as much as it gets.
     */
    public static double wantedBy(double used, double withheld, double size) {
        return Math.min(used + withheld, Math.max(2 * used, size));
    }
}
