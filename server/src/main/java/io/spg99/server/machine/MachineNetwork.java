package io.spg99.server.machine;

import io.spg99.operations.doctor.Reachability;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;

/** The network as this machine sees it. Its methods block. */
public interface MachineNetwork extends Reachability {

    MachineNetwork SYSTEM = new MachineNetwork() {
        @Override
        public Optional<InetAddress> resolve(String host) {
            try {
                return Optional.of(InetAddress.getByName(host));
            } catch (UnknownHostException e) {
                return Optional.empty();
            }
        }

        @Override
        public Answer connect(InetAddress host, int port, Duration limit) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(host, port), (int) limit.toMillis());
                return Answer.ACCEPTED;
            } catch (ConnectException e) {
                return Answer.REFUSED;
            } catch (IOException e) {
                return Answer.NONE;
            }
        }
    };
}
