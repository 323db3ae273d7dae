package io.spg99.compute.spec;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.socket.PortRange;
import java.time.Duration;
import java.util.List;

/**
 * The settings with which a node runs its generations.
 *
 * @param listenHost the address that PostgreSQL binds to
 * @param publicHost the address at which Gateways and Safekeepers reach it
 * @param spareProfile the profile of the spare server; other profiles start without one
 * @param mostConnections max_connections of the largest profile
 * @param startsAtOnce how many generations may start at once; the others wait in a queue
 * @param prepareDeadline the limit for getting the image and the WAL
 * @param startDeadline the limit from PostgreSQL's launch to the end of its recovery, which is long with much WAL
 * @param configureDeadline the limit for the managed configuration, which waits for two Safekeepers the first time
 * @param stopDeadline the limit for a clean stop, in which PostgreSQL waits for the Safekeepers; then it is killed
 * @param extensions those that owners may create in addition to the ones that SPG99 knows to be harmless
 * @param ports the range from which each server gets its port
 * @param limitsMemory whether a statement fails that would take its server beyond the profile's memory
 * @param libraries those that databases may preload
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

    /** A start sometimes waits for the disk, so one start more than there are CPUs keeps all CPUs busy. */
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

    /** Returns these settings with the profiles of this configuration. */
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
