package io.spg99.control.cluster;

import io.spg99.catalog.schema.StoredFormat;
import io.spg99.control.operation.InstalledBuilds;
import io.spg99.control.operation.NodeBuilds;
import io.spg99.control.wiring.TestServices;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** One node, which accepts every change. A node "in use" refuses them. */
public final class FakeNodes implements ClusterNodes {

    public volatile List<String> older = List.of();
    public volatile List<NodeBuilds> builds = List.of();

    @Override
    public CompletionStage<InstalledBuilds> builds() {
        return CompletableFuture.completedStage(new InstalledBuilds(builds));
    }

    @Override
    public List<String> membersWithout(StoredFormat format) {
        return older;
    }

    @Override
    public List<ClusterNode> all() {
        return List.of(TestServices.NODE);
    }

    @Override
    public List<String> gateways() {
        return List.of("db1.internal:6432");
    }

    @Override
    public CompletionStage<Outcome> change(String name, Change change) {
        return CompletableFuture.completedStage(
                switch (name) {
                    case "db1" ->
                        new Changed(TestServices.NODE, change == Change.REMOVE ? List.of("Rotate the CA.") : List.of());
                    case "in use" -> new Refused("cannot " + change);
                    default -> new NoSuchNode();
                });
    }
}
