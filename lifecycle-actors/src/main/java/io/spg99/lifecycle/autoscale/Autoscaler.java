package io.spg99.lifecycle.autoscale;

import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Decides the profile of a database. It scales up fast, by as many profiles as needed, when a load has lasted for
 * seconds. It scales down slowly, one profile at a time, when the load of the last minutes would have fitted into the
 * smaller profile with room to spare. Nothing happens between these thresholds, so a load that has caused a step never
 * causes the step back.
 */
public final class Autoscaler {

    /** The profiles, from small to large. */
    private static final List<Profile> SIZES = List.of(Profile.values());

    /** A window counts as watched only if at least this share of its seconds has a sample. */
    private static final double SEEN = 0.6;

    /**
     * @param profile the new profile, or empty to keep the current one
     * @param explanation the reason, as users see it
     */
    public record Decision(Optional<Profile> profile, String explanation) {}

    /** A writer's resource use over a period. */
    private record Use(double cpus, double memoryMb) {

        /** Returns the larger of the CPU share and the memory share. */
        double share(ProfileCapacity of) {
            return Math.max(cpus / of.cpus(), memoryMb / of.memoryMb());
        }

        Use or(Use other) {
            return new Use(Math.max(cpus, other.cpus), Math.max(memoryMb, other.memoryMb));
        }

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%.2f cpu, %.0f MB", cpus, memoryMb);
        }

        String of(ProfileCapacity all) {
            return String.format(
                    Locale.ROOT,
                    "%.2f cpu of %.2f cpu, %.0f MB of %.0f MB",
                    cpus,
                    all.cpus(),
                    memoryMb,
                    all.memoryMb());
        }
    }

    private Autoscaler() {}

    /**
     * @param capacity returns the capacity of a profile
     * @param current the writer's profile
     * @param samples the writer's samples, one per second, oldest first
     * @param cacheCanGrow whether a profile up to {@code max_profile} has a larger cache than the current one
     */
    public static Decision decide(
            AutoscalerSettings settings,
            Tunables policy,
            Function<Profile, ProfileCapacity> capacity,
            Profile current,
            List<LoadSample> samples,
            Instant now,
            boolean cacheCanGrow) {
        if (!policy.autoscale()) {
            return stay("autoscale is off");
        }
        if (current.compareTo(policy.minProfile()) < 0) {
            return to(policy.minProfile(), "below min_profile");
        }
        if (current.compareTo(policy.maxProfile()) > 0) {
            return to(policy.maxProfile(), "above max_profile");
        }
        List<LoadSample> recent = window(samples, now, settings.upAfter());
        if (isWatched(recent, settings.upAfter())) {
            Use load = usual(recent);
            String shortage = shortage(settings, recent, cacheCanGrow);
            if (!shortage.isEmpty() || load.share(capacity.apply(current)) >= settings.upAt()) {
                return up(settings, policy, capacity, current, load, shortage);
            }
        }
        List<LoadSample> past = window(samples, now, settings.downAfter());
        if (!isWatched(past, settings.downAfter())) {
            return stay("load has been measured for less than " + seconds(settings.downAfter()));
        }
        return down(settings, policy, capacity, current, past);
    }

    /** Describes a resource that was short in the window, whatever the load; empty if none was. */
    private static String shortage(AutoscalerSettings settings, List<LoadSample> window, boolean cacheCanGrow) {
        // Once is enough: a statement that fails frees its memory, so the load never shows what it needed.
        if (window.stream().anyMatch(LoadSample::outOfMemory)) {
            return "a statement ran out of memory, ";
        }
        if (window.stream().allMatch(sample -> sample.waiting() > 0)) {
            return "clients wait for server connections, ";
        }
        return cacheCanGrow && window.stream().allMatch(sample -> sample.misses() >= settings.missesAt())
                ? "the cache is too small for the data that is read, "
                : "";
    }

    private static Decision up(
            AutoscalerSettings settings,
            Tunables policy,
            Function<Profile, ProfileCapacity> capacity,
            Profile current,
            Use load,
            String shortage) {
        String why = shortage + "load " + load.of(capacity.apply(current)) + " for " + seconds(settings.upAfter());
        if (current == policy.maxProfile()) {
            return stay(why + ", and max_profile is reached");
        }
        Profile next = beside(current, 1);
        while (next.compareTo(policy.maxProfile()) < 0 && load.share(capacity.apply(next)) > settings.roomAt()) {
            next = beside(next, 1);
        }
        return to(next, why);
    }

    private static Decision down(
            AutoscalerSettings settings,
            Tunables policy,
            Function<Profile, ProfileCapacity> capacity,
            Profile current,
            List<LoadSample> past) {
        Use most = busiest(past, settings.upAfter());
        String load = "at most " + most + " in " + seconds(settings.downAfter());
        if (current == policy.minProfile()) {
            return stay("load " + load + ", and min_profile is reached");
        }
        Profile smaller = beside(current, -1);
        boolean fits = most.share(capacity.apply(smaller)) < settings.downAt()
                && past.stream().allMatch(sample -> sample.waiting() == 0 && sample.misses() < settings.missesAt())
                && past.stream().noneMatch(LoadSample::outOfMemory);
        return fits ? to(smaller, "load " + load) : stay("load " + load + ": " + current + " fits");
    }

    /** Returns the profile that is {@code steps} larger, or smaller for a negative number. */
    private static Profile beside(Profile profile, int steps) {
        return SIZES.get(SIZES.indexOf(profile) + steps);
    }

    private static Decision to(Profile profile, String why) {
        return new Decision(Optional.of(profile), "autoscaler: " + why);
    }

    private static Decision stay(String why) {
        return new Decision(Optional.empty(), why);
    }

    private static List<LoadSample> window(List<LoadSample> samples, Instant now, Duration length) {
        Instant from = now.minus(length);
        return samples.stream().filter(sample -> sample.at().isAfter(from)).toList();
    }

    /**
     * Requires samples throughout the window and an older one, so that a writer is not judged by its first seconds
     * alone.
     */
    private static boolean isWatched(List<LoadSample> window, Duration length) {
        return window.size() >= Math.max(2, SEEN * length.toSeconds())
                && Duration.between(window.getFirst().at(), window.getLast().at())
                                .compareTo(length.dividedBy(2))
                        >= 0;
    }

    /** Returns the median, so that a spike or the first second of a load does not count. */
    private static Use usual(List<LoadSample> window) {
        return new Use(median(window, LoadSample::cpus), median(window, LoadSample::memoryMb));
    }

    private static double median(List<LoadSample> window, ToDoubleFunction<LoadSample> figure) {
        double[] sorted = new double[window.size()];
        for (int i = 0; i < sorted.length; i++) {
            sorted[i] = figure.applyAsDouble(window.get(i));
        }
        Arrays.sort(sorted);
        return sorted[(sorted.length - 1) / 2];
    }

    /** Returns the highest load over any period of {@code length}, which is the load that could cause a step up. */
    private static Use busiest(List<LoadSample> window, Duration length) {
        Use most = new Use(0, 0);
        int from = 0;
        for (int to = 0; to < window.size(); to++) {
            Instant begin = window.get(to).at().minus(length);
            while (!window.get(from).at().isAfter(begin)) {
                from++;
            }
            most = most.or(usual(window.subList(from, to + 1)));
        }
        return most;
    }

    private static String seconds(Duration duration) {
        return duration.toSeconds() + " s";
    }
}
