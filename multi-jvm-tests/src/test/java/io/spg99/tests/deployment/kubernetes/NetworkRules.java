package io.spg99.tests.deployment.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.gateway.login.AddressRanges;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Works out what the NetworkPolicies of one namespace allow, as a network plugin would. It connects to nothing. */
record NetworkRules(Collection<JsonNode> policies) {

    /** The other end of a connection. */
    sealed interface Peer {}

    record Pod(String namespace, JsonNode labels) implements Peer {

        static Pod of(JsonNode pod) {
            return new Pod(pod.at("/metadata/namespace").asText(), pod.at("/metadata/labels"));
        }
    }

    /** An IP address outside the cluster. */
    record Address(String literal) implements Peer {}

    boolean admits(Pod pod, Peer client, int port) {
        return allows("Ingress", "/spec/ingress", "from", pod, client, "TCP", port);
    }

    boolean letsOut(Pod pod, Peer server, String protocol, int port) {
        return allows("Egress", "/spec/egress", "to", pod, server, protocol, port);
    }

    private boolean allows(String type, String rules, String peers, Pod pod, Peer peer, String protocol, int port) {
        List<JsonNode> applying = policies.stream()
                .filter(policy -> texts(policy.at("/spec/policyTypes")).contains(type))
                .filter(policy -> selects(policy.at("/spec/podSelector"), pod.labels()))
                .toList();
        return applying.isEmpty()
                || applying.stream()
                        .flatMap(policy -> policy.at(rules).valueStream())
                        .filter(rule -> hasPort(rule.path("ports"), protocol, port))
                        .map(rule -> rule.path(peers))
                        .anyMatch(listed ->
                                listed.isEmpty() || listed.valueStream().anyMatch(entry -> names(entry, pod, peer)));
    }

    private static boolean hasPort(JsonNode ports, String protocol, int port) {
        return ports.isEmpty()
                || ports.valueStream()
                        .anyMatch(entry -> entry.path("protocol").asText().equals(protocol)
                                && entry.path("port").asInt() == port);
    }

    private static boolean names(JsonNode entry, Pod pod, Peer peer) {
        return switch (peer) {
            case Address address ->
                entry.has("ipBlock")
                        && contains(List.of(entry.at("/ipBlock/cidr").asText()), address)
                        && !contains(texts(entry.at("/ipBlock/except")), address);
            case Pod other ->
                !entry.has("ipBlock")
                        && (entry.has("namespaceSelector")
                                ? selects(entry.path("namespaceSelector"), namespaceLabels(other))
                                : other.namespace().equals(pod.namespace()))
                        && selects(entry.path("podSelector"), other.labels());
        };
    }

    private static JsonNode namespaceLabels(Pod pod) {
        return Workstation.JSON.valueToTree(Map.of("kubernetes.io/metadata.name", pod.namespace()));
    }

    private static boolean contains(List<String> ranges, Address address) {
        return AddressRanges.parse(ranges).contains(new InetSocketAddress(address.literal(), 0));
    }

    /** Of the operators in expressions, it knows only {@code In}. */
    private static boolean selects(JsonNode selector, JsonNode labels) {
        return selector.path("matchLabels").properties().stream()
                        .allMatch(label -> label.getValue().equals(labels.path(label.getKey())))
                && selector.path("matchExpressions")
                        .valueStream()
                        .allMatch(term -> term.path("operator").asText().equals("In")
                                && texts(term.path("values"))
                                        .contains(labels.path(term.path("key").asText())
                                                .asText()));
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }
}
