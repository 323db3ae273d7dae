package io.spg99.gateway.server;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.gateway.login.PoolMode;
import java.nio.file.Path;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/** A Gateway in a process of its own, whose databases never wake. It accepts a login together with the notice of the wake,
 * so that comes at once. It ends with its standard input.
 */
final class GatewayProcess {

    /** Followed by the port. */
    static final String READY = "gateway listens on ";

    private GatewayProcess() {}

    /** @param arguments a directory for its certificates */
    public static void main(String[] arguments) throws Exception {
        GatewayCertificates certificates = GatewayCertificates.issue(Path.of(arguments[0]));
        GatewayServer server = GatewayServer.start(
                        ActorTestKit.create().system(),
                        GatewayFixture.settings(certificates, "wake-notice-after = 1ms"),
                        GatewayFixture.oneTenant(PoolMode.TRANSACTION),
                        (database, command) -> {},
                        new SimpleMeterRegistry())
                .toCompletableFuture()
                .join();
        System.out.println(READY + server.port());
        while (System.in.read() >= 0) {}
        Runtime.getRuntime().halt(0);
    }
}
