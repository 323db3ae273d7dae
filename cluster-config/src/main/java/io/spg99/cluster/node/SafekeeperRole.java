package io.spg99.cluster.node;

import io.spg99.nodes.safekeeper.Safekeeper;
import io.spg99.nodes.safekeeper.SafekeeperSettings;
import io.spg99.storage.replication.PgReplicationConnection;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Starts the Safekeepers that run on this node, and knows which of them have not caught up yet. */
final class SafekeeperRole {

    private final NodeContext node;

    /** Each Safekeeper removes itself, on an actor's thread. */
    private final Set<SafekeeperId> catchingUp = ConcurrentHashMap.newKeySet();

    SafekeeperRole(NodeContext node) {
        this.node = node;
    }

    void start() throws IOException {
        NodeSettings settings = node.settings();
        TlsIdentity identity = node.pki().internal(TlsIdentity.SAFEKEEPER);
        for (String name : settings.safekeepers()) {
            SafekeeperId id = new SafekeeperId(name);
            Path directory = settings.data().resolve("safekeepers").resolve(name);
            SafekeeperHome.requireRecovery(directory, settings.member().recovery());
            SafekeeperSettings safekeeper = new SafekeeperSettings(
                    id,
                    directory,
                    settings.member().bind(),
                    settings.doors().wal(),
                    settings.member().host(),
                    identity,
                    PgReplicationConnection::open,
                    node.config().getBytes(SafekeeperSettings.MAX_WAL),
                    node.config().getBoolean(SafekeeperSettings.AT_ONCE));
            catchingUp.add(id);
            node.spawn(Safekeeper.create(safekeeper, () -> catchingUp.remove(id)), "safekeeper-" + name);
        }
    }

    /** This node's Safekeepers that do not yet follow all the writers that the other Safekeepers follow. */
    List<SafekeeperId> catchingUp() {
        return List.copyOf(catchingUp);
    }
}
