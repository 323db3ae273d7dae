package io.spg99.base.input;

import java.util.List;
import java.util.Optional;

/** What a node's settings file says about its addresses and its cluster. */
public interface NodeAddresses {

    /** Returns the host at which other nodes reach this one. */
    String advertise();

    /** Returns the address that the ports are bound to. */
    String bind();

    int clusterPort();

    int statusPort();

    /** Returns {@code host:port} of each control node. */
    List<String> seeds();

    /** Returns the seeds without this node. */
    List<String> otherSeeds();

    /** Returns true if this node creates the platform. */
    boolean isFirst();

    /** Returns the host at which clients reach the Gateways; empty if the file names none. */
    Optional<String> gatewayHost();

    /** Returns the host of {@code host:port}; empty for an empty address. */
    static Optional<String> host(String address) {
        return Optional.of(address.replaceAll(":[0-9]+$", "")).filter(host -> !host.isEmpty());
    }

    /** Returns the port of {@code host:port}, if it has one. */
    static Optional<Integer> port(String address) {
        return address.matches(".*:[0-9]{1,5}")
                ? Optional.of(Integer.valueOf(address.substring(address.lastIndexOf(':') + 1)))
                : Optional.empty();
    }
}
