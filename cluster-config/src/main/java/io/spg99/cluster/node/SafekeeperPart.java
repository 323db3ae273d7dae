package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.cluster.pki.PlatformPki;
import io.spg99.cluster.system.RecoveryWatch;
import io.spg99.nodes.safekeeper.Safekeeper;
import io.spg99.nodes.safekeeper.SafekeeperSettings;
import io.spg99.nodes.safekeeper.log.LineageCuts;
import io.spg99.storage.replication.CommitFence;
import io.spg99.storage.replication.PgReplicationConnection;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.time.Clock;
import java.util.Optional;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** A Safekeeper in a process of its own. No PostgreSQL. */
record SafekeeperPart(SafekeeperNodeSettings settings, TlsIdentity identity) implements PartNode.Part {

    static SafekeeperPart open(SafekeeperNodeSettings settings) throws IOException {
        SafekeeperHome.requireRecovery(settings.directory(), settings.member().recovery());
        return new SafekeeperPart(
                settings, PlatformPki.open(settings.pki(), Clock.systemUTC()).internal(TlsIdentity.SAFEKEEPER));
    }

    @Override
    public String name() {
        return "Safekeeper " + settings.group().qualify(settings.id().value());
    }

    @Override
    public Behavior<?> begin() throws IOException {
        String host = settings.member().host();
        Config config = Membership.config(settings.member());
        CommitFence fence = RecoveryWatch.newFence();
        SafekeeperSettings safekeeper = new SafekeeperSettings(
                settings.id(),
                settings.directory(),
                host,
                settings.walPort(),
                host,
                identity,
                connector(fence),
                config.getBytes(SafekeeperSettings.MAX_WAL),
                config.getBoolean(SafekeeperSettings.AT_ONCE),
                settings.group(),
                LineageCuts.of(config));

        Behavior<SafekeeperCommand> behavior = Safekeeper.create(safekeeper, () -> {}, () -> {});
        return Behaviors.<SafekeeperCommand>setup(context -> {
            Supervisor.of(context.getSystem())
                    .spawn(
                            RecoveryWatch.fencing(
                                    fence, Optional.empty(), RecoveryWatch.INTERVAL, Runnable::run, () -> {}, () -> {}),
                            "recovery-watch",
                            OnFailure.RESTART);
            return behavior;
        });
    }

    private ReplicationConnection.Connector connector(CommitFence fence) {
        ReplicationConnection.Connector fenced = PgReplicationConnection.behind(fence);
        return settings.tcpOnly() ? target -> fenced.open(target.byTcp()) : fenced;
    }

    @Override
    public void close() {}
}
