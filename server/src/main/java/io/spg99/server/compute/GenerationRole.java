package io.spg99.server.compute;

import io.spg99.base.actor.OnFailure;
import io.spg99.compute.generation.ComputeGeneration;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.placement.KeptDirectoryExchange;
import io.spg99.compute.replica.ReplicaHost;
import io.spg99.compute.server.ComputeNode;
import io.spg99.control.sibling.SiblingClient;
import io.spg99.server.resource.NodeContext;

/** Runs PostgreSQL servers for Database actors that are on other nodes. */
public final class GenerationRole {

    private GenerationRole() {}

    public static void start(NodeContext node) {
        ComputeNode compute = node.resources().storage().compute().orElseThrow();
        node.spawn(node.resources().pageservers().follow(), "pageserver-directory", OnFailure.RESTART);
        SourcePolicies.of(node.system()).forEach(compute::allowSources);
        compute.reachSiblingsThrough(new SiblingClient(node.system()));
        KeptDirectoryExchange.start(
                actor -> node.spawn(actor, "kept-directories", OnFailure.END_NODE), compute.kept(), () -> true);
        node.spawn(ReplicaHost.create(compute), "replica-host", OnFailure.END_NODE);
        node.spawn(
                GenerationHost.create((spec, owner) -> ComputeGeneration.create(spec, compute, owner)),
                "generation-host",
                OnFailure.END_NODE);
    }
}
