package io.spg99.compute.cpu;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * Decides the limits of the servers that are in use on one node. All amounts are CPUs.
 *
 * <p>A light server is never limited. It needs little CPU time, but needs it at once, so the others leave some CPUs idle
 * for it. They share what the machine's other work leaves. Up to their sizes,
 * they may also use half of the idle CPUs, and always a quarter of the machine.
 */
final class CpuDivision {

    /** A server that uses less than this is light, unless the busiest one uses less than twice as much. */
    static final double LIGHT = 0.25;

    /** A limit of zero would mean none. */
    private static final double LEAST = 0.01;

    /**
     * A server that is in use.
     *
     * @param server distinguishes a writer from a replica of the same database
     * @param waits  whether its limit has made it wait lately, so that it wants more than it has used
     */
    record Claim(String server, String tenant, String databaseId, double size, double used, boolean waits) {

        private double wanted() {
            return waits ? Double.POSITIVE_INFINITY : used;
        }
    }

    private CpuDivision() {}

    /**
     * Returns the limit of each server that wants more than it may have.
     *
     * @param busy          what everything on the machine uses, these servers included
     * @param usedElsewhere whether a light server of another node depends on this one
     */
    static Map<Claim, Double> limits(List<Claim> claims, double cpus, double busy, boolean usedElsewhere) {
        if (!usedElsewhere && claims.stream().map(Claim::databaseId).distinct().count() < 2) {
            return Map.of();
        }
        double busiest = claims.stream().mapToDouble(Claim::used).max().orElse(0);
        List<Claim> heavy = claims.stream()
                .filter(claim -> claim.waits() || claim.used() >= Math.min(LIGHT, busiest / 2))
                .toList();
        double idle = usedElsewhere || heavy.size() < claims.size() ? keptIdle(cpus) : 0;
        double others =
                Math.max(0, busy - heavy.stream().mapToDouble(Claim::used).sum());
        Map<Claim, Double> ofRest = byTenant(heavy, Math.max(0, cpus - others - idle), Claim::wanted);
        Map<Claim, Double> ofSize = byTenant(
                heavy, Math.max(cpus / 4, cpus - others - idle / 2), claim -> Math.min(claim.wanted(), claim.size()));
        Map<Claim, Double> limits = new HashMap<>();
        for (Claim claim : heavy) {
            double share = Math.max(LEAST, Math.max(ofRest.getOrDefault(claim, 0.0), ofSize.getOrDefault(claim, 0.0)));
            if (share < claim.wanted()) {
                limits.put(claim, share);
            }
        }
        return limits;
    }

    /** Returns one CPU, or an eighth of a large machine, but at most half of a small one. */
    private static double keptIdle(double cpus) {
        return Math.min(cpus / 2, Math.max(1, cpus / 8));
    }

    /** A tenant weighs as much as its largest server, so that it gains nothing from having many. */
    private static Map<Claim, Double> byTenant(List<Claim> claims, double cpus, ToDoubleFunction<Claim> wanted) {
        Collection<List<Claim>> tenants =
                claims.stream().collect(Collectors.groupingBy(Claim::tenant)).values();
        Map<Claim, Double> shares = new HashMap<>();
        divide(
                        tenants,
                        cpus,
                        own -> own.stream().mapToDouble(Claim::size).max().orElseThrow(),
                        own -> own.stream().mapToDouble(wanted).reduce(0, Double::sum))
                .forEach((own, share) -> shares.putAll(divideOrSatisfy(own, share, wanted)));
        return shares;
    }

    /** Rounding errors must not limit a server of a tenant that has got all it wants. */
    private static Map<Claim, Double> divideOrSatisfy(List<Claim> own, double share, ToDoubleFunction<Claim> wanted) {
        boolean satisfied = share >= own.stream().mapToDouble(wanted).reduce(0, Double::sum);
        return divide(own, satisfied ? Double.MAX_VALUE : share, Claim::size, wanted);
    }

    /** Divides by weight. What one member does not want goes to the others. */
    private static <T> Map<T, Double> divide(
            Collection<T> all, double cpus, ToDoubleFunction<T> weight, ToDoubleFunction<T> wanted) {
        List<T> modestFirst = all.stream()
                .sorted(Comparator.comparingDouble(one -> wanted.applyAsDouble(one) / weight.applyAsDouble(one)))
                .toList();
        double left = cpus;
        double weights = all.stream().mapToDouble(weight).sum();
        Map<T, Double> shares = new HashMap<>();
        for (T one : modestFirst) {
            double share = Math.min(wanted.applyAsDouble(one), left * Math.min(1, weight.applyAsDouble(one) / weights));
            shares.put(one, share);
            left -= share;
            weights -= weight.applyAsDouble(one);
        }
        return shares;
    }
}
