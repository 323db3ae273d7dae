package io.spg99.compute.spec;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.socket.PortRange;
import java.time.Duration;
import java.util.List;

/**
 * How a node runs its generations.
 *
 * @param listenHost        address PostgreSQL binds to
 * @param publicHost        at which Gateways and Safekeepers reach it
 * @param spareProfile      size of the server that waits for the next start; others begin cold
 * @param mostConnections   max_connections of the largest profile
 * @param startsAtOnce      generations that start at one time; others wait in line
 * @param prepareDeadline   for getting the image and the WAL
 * @param startDeadline     from starting PostgreSQL to the end of its recovery; replaying a lot of WAL takes long
 * @param configureDeadline for the managed configuration; the first time it waits for two Safekeepers
 * @param stopDeadline      for an orderly stop, in which PostgreSQL waits for the Safekeepers; after that it is killed
 * @param extensions        that owners of databases may create, beside those that SPG99 knows to be harmless
 * @param ports             from which each server gets one
 * @param limitsMemory      whether a statement fails that would take its server beyond the profile's memory
 * @param libraries         those that databases may preload
 */
public record ComputeSettings(
        String listenHost,
        String publicHost,
        ServerProfile spareProfile,
        int mostConnections,
        int startsAtOnce,
        Duration prepareDeadline,
        Duration startDeadline,
        Duration configureDeadline,
        Duration stopDeadline,
        List<String> extensions,
        PortRange ports,
        boolean limitsMemory,
        List<String> libraries) {

    public ComputeSettings {
        extensions = List.copyOf(extensions);
        libraries = List.copyOf(libraries);
    }

    /** PostgreSQL takes {@code ::} for IPv6 alone, while the node's other ports then accept IPv4 too. */
    public String listenAddresses() {
        return listenHost.equals("::") || listenHost.equals("[::]") ? "*" : listenHost;
    }

    public static ComputeSettings at(String listenHost, String publicHost, ServerProfile spare) {
        return new ComputeSettings(
                listenHost,
                publicHost,
                spare,
                mostConnections(ConfigFactory.defaultReference()),
                startsFor(Runtime.getRuntime().availableProcessors()),
                Duration.ofMinutes(2),
                Duration.ofMinutes(10),
                Duration.ofSeconds(20),
                Duration.ofSeconds(8),
                List.of(),
                PortRange.DEFAULT,
                true,
                List.of());
    }

    /** A start waits for disks now and then: one more than there are processors keeps those at work. */
    public static int startsFor(int processors) {
        return processors + 1;
    }

    private static int mostConnections(Config root) {
        Config profiles = root.getConfig("spg99.compute.profiles");
        return profiles.root().keySet().stream()
                .mapToInt(name -> profiles.getInt(name + ".max-connections"))
                .max()
                .orElseThrow();
    }

    /** With the profiles of this configuration. */
    public ComputeSettings withProfiles(Config root) {
        return with(mostConnections(root), startsAtOnce, extensions, ports, limitsMemory, libraries);
    }

    public ComputeSettings withStartsAtOnce(int starts) {
        return with(mostConnections, starts, extensions, ports, limitsMemory, libraries);
    }

    public ComputeSettings withPorts(PortRange range) {
        return with(mostConnections, startsAtOnce, extensions, range, limitsMemory, libraries);
    }

    public ComputeSettings withMemoryLimit(boolean on) {
        return with(mostConnections, startsAtOnce, extensions, ports, on, libraries);
    }

    public ComputeSettings withExtensions(List<String> names) {
        return with(mostConnections, startsAtOnce, names, ports, limitsMemory, libraries);
    }

    public ComputeSettings withLibraries(List<String> names) {
        return with(mostConnections, startsAtOnce, extensions, ports, limitsMemory, names);
    }

    private ComputeSettings with(
            int newMostConnections,
            int newStartsAtOnce,
            List<String> newExtensions,
            PortRange newPorts,
            boolean newLimitsMemory,
            List<String> newLibraries) {
        return new ComputeSettings(
                listenHost,
                publicHost,
                spareProfile,
                newMostConnections,
                newStartsAtOnce,
                prepareDeadline,
                startDeadline,
                configureDeadline,
                stopDeadline,
                newExtensions,
                newPorts,
                newLimitsMemory,
                newLibraries);
    }
}
