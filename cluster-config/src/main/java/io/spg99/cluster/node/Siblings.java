package io.spg99.cluster.node;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingService;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.lifecycle.sibling.SiblingClient;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;

/** Connects a node to the control nodes that serve statements such as {@code CREATE DATABASE}. */
final class Siblings {

    private Siblings() {}

    static SiblingService client(ActorSystem<?> system) {
        SiblingService client = new SiblingClient(system, () -> controlNodesAreOlder(Cluster.get(system)));
        return (request, wanted) -> request.concernsRoles() && NodeList.hasMemberWithout(system, Feature.SHARED_ROLES)
                ? CompletableFuture.completedStage(duringUpgrade(request))
                : unknownToFormatNine(request)
                        .filter(refusal -> controlNodes(Cluster.get(system)).stream()
                                .anyMatch(member -> !member.hasRole(ManifestFormats.READS_FORMAT_10)))
                        .map(CompletableFuture::completedStage)
                        .orElseGet(() -> client.ask(request, wanted));
    }

    /** Returns the answer to a request that a control node of release 0.3.0 would not understand. */
    private static Optional<SiblingAnswer> unknownToFormatNine(SiblingRequest request) {
        if (request.kind() == SiblingRequest.Kind.RUN && request.has(SiblingRequest.CHECK)) {
            return Optional.of(SiblingAnswer.error(
                    "25001",
                    "a statement about another database cannot run inside a transaction block or a function",
                    "Send it as a query of its own until the platform's upgrade is complete."));
        }
        return request.createsRole()
                ? Optional.of(SiblingAnswer.error(
                        "42710", "role \"" + request.option("name").orElse("") + "\" already exists", ""))
                : Optional.empty();
    }

    private static List<Member> controlNodes(Cluster cluster) {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.hasRole(Role.CONTROL.word()))
                .toList();
    }

    /** An older control node would take a role's statement for one of the tenant's user. */
    private static SiblingAnswer duringUpgrade(SiblingRequest request) {
        return switch (request.kind()) {
            case LIST -> SiblingAnswer.DONE;
            case LIST_ROLES -> SiblingAnswer.ofRoles("[]", Optional.empty());
            default ->
                SiblingAnswer.error(
                        "42501",
                        "permission denied to create or change other databases",
                        "Only the tenant's user can do this until the platform's upgrade is complete.");
        };
    }

    private static boolean controlNodesAreOlder(Cluster cluster) {
        List<Member> controls = controlNodes(cluster);
        return !controls.isEmpty()
                && controls.stream()
                        .noneMatch(member ->
                                member.hasRole(Feature.DATABASES_BY_SQL.format().role()));
    }
}
