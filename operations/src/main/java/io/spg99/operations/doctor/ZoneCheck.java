package io.spg99.operations.doctor;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.input.NodeAddresses;
import io.spg99.control.cluster.Health;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Asks a control node how the cluster is spread over zones, because one node's file cannot tell. It says nothing in a
 * cluster that sets no zone.
 *
 * @param zone this node's zone; empty if it has none
 */
record ZoneCheck(NodeAddresses node, String zone) implements DoctorCheck {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Several seeds are asked in turn, within the doctor's time limit. */
    private static final Duration LIMIT = Duration.ofSeconds(4);

    @Override
    public String name() {
        return "zones";
    }

    @Override
    public List<CheckResult> run() {
        Optional<JsonNode> health =
                controlHosts().map(this::health).flatMap(Optional::stream).findFirst();
        List<CheckResult> findings = new ArrayList<>();
        for (JsonNode problem : health.map(body -> body.path("problems")).orElse(JSON.missingNode())) {
            if (problem.path("kind").asText().equals(Health.Kind.ZONE.word())) {
                findings.add(warning(
                        problem.path("message").asText(), problem.path("fix").asText()));
            }
        }
        if (!findings.isEmpty() || zone.isEmpty()) {
            return findings;
        }
        return List.of(
                health.isPresent()
                        ? ok("this node is in zone %s, and health reports no problem with zones".formatted(zone))
                        : warning(
                                "the zones of the other nodes are unknown, because no control node answers on port %d"
                                        .formatted(node.statusPort()),
                                "check again when the cluster runs, with spg99.status.port open"));
    }

    /** A single control node needs no seeds. */
    private Stream<String> controlHosts() {
        return node.seeds().isEmpty()
                ? Stream.of(node.advertise())
                : node.seeds().stream().flatMap(seed -> NodeAddresses.host(seed).stream());
    }

    /** Returns empty unless a control node runs there and has finished its start. */
    private Optional<JsonNode> health(String host) {
        String body = new StatusPort(host, node.statusPort())
                .health(LIMIT)
                .filter(response -> response.statusCode() == 200)
                .map(HttpResponse::body)
                .orElse("");
        try {
            return Optional.of(JSON.readTree(body))
                    .filter(health -> health.path("roles").has("control"));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }
}
