package io.spg99.operations.doctor;

import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;

/** Finds out whether names resolve and ports answer. Its methods block. */
public interface Reachability {

    enum Answer {
        ACCEPTED,
        /** The machine was reached, and nothing listens on the port. */
        REFUSED,
        NONE
    }

    /** Returns the address that a node would use for a host. */
    Optional<InetAddress> resolve(String host);

    /** Opens a TCP connection and closes it again. */
    Answer connect(InetAddress host, int port, Duration limit);
}
