package io.spg99.tests.deployment.kubernetes;

import static io.spg99.tests.deployment.kubernetes.Workstation.part;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import io.spg99.server.machine.NodeFile;
import io.spg99.server.settings.SettingsFile;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.tests.deployment.kubernetes.NetworkRules.Address;
import io.spg99.tests.deployment.kubernetes.NetworkRules.Pod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Helm installs the chart into a real control plane, whose controllers create and place the pods. No pod runs. */
@Slow.Deployment
@Ci
class ChartIT {

    private static final String BUCKET = "objectStorage.bucket=spg99";
    private static final String RECOVER = "recovery.mode=recover,recovery.existingSecret=keys";
    private static final String INSTALL = "upgrade --install";

    /** The number of pods with the default values. */
    private static final int PODS = 12;

    private static Workstation workstation;
    private static ControlPlane plane;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        workstation = new Workstation(home);
        plane = ControlPlane.start(workstation);
    }

    @AfterAll
    static void stop() {
        if (plane != null) {
            plane.close();
        }
    }

    private static SortedMap<String, JsonNode> awaitPlaced(String namespace, int count) {
        return plane.await(count + " pods have a machine")
                .until(
                        () -> plane.list(namespace, "pods"),
                        pods -> pods.size() == count
                                && pods.values().stream()
                                        .allMatch(pod -> pod.path("spec").has("nodeName")));
    }

    /** Returns the different values of one field in the pods of a StatefulSet. */
    private static Set<String> of(Map<String, JsonNode> pods, String set, String pointer) {
        return pods.values().stream()
                .filter(pod -> Workstation.name(pod).matches(set + "-\\d+"))
                .map(pod -> pod.at(pointer).asText())
                .collect(Collectors.toSet());
    }

    private static Set<String> zones(Map<String, JsonNode> pods, String set) {
        return of(pods, set, "/metadata/labels/" + ControlPlane.ZONE.replace("/", "~1"));
    }

    /** Reads the file of a pod as its node does, and returns all of the node's settings. */
    private static Config settings(JsonNode pod) throws IOException {
        ContainerEnvironment environment = new ContainerEnvironment(plane, pod);
        String text = environment.data("configmaps", "spg99-node", false).get("node.conf");
        Config variables = ConfigFactory.parseMap(environment.variables(pod.at("/spec/containers/0")));
        String resolved = ConfigFactory.parseString(text)
                .withFallback(variables)
                .resolve()
                .withOnlyPath("spg99")
                .root()
                .render(ConfigRenderOptions.concise());
        NodeFile file = NodeFile.read(Files.writeString(workstation.home().resolve("node.conf"), resolved));
        return SettingsFile.withDefaults(file.settings()).getConfig("spg99");
    }

    private static NetworkRules rules(String namespace) {
        return new NetworkRules(plane.list(namespace, "networkpolicies").values());
    }

    private static Pod pod(Map<String, JsonNode> pods, String name) {
        return Pod.of(Objects.requireNonNull(pods.get(name), name));
    }

    private static void assertOnlyThePlatformReachesInternalPorts(NetworkRules rules, Map<String, JsonNode> pods) {
        Pod compute = pod(pods, "spg99-compute-0");
        Pod neighbour = new Pod(compute.namespace(), Workstation.JSON.createObjectNode());
        Pod otherPlatform = new Pod("other", compute.labels());
        for (String name : pods.keySet()) {
            Pod pod = pod(pods, name);
            for (int port : List.of(6432, 8443, 10_000, 17_355, 17_356, 17_357)) {
                boolean open = (name.startsWith("spg99-gateway") && port == 6432)
                        || (name.startsWith("spg99-control") && port == 8443);
                for (NetworkRules.Peer client : List.of(neighbour, otherPlatform, new Address("203.0.113.7"))) {
                    assertEquals(open, rules.admits(pod, client, port), name + ":" + port + " from " + client);
                }
                for (JsonNode member : pods.values()) {
                    assertTrue(rules.admits(pod, Pod.of(member), port), name);
                    assertTrue(rules.letsOut(Pod.of(member), pod, "TCP", port), name);
                }
            }
            assertTrue(rules.admits(pod, new Pod("monitoring", neighbour.labels()), 8558), name);
            assertFalse(rules.admits(pod, new Address("203.0.113.7"), 8558), name);
        }
    }

    private static void assertComputeReachesAllButLinkLocalAddresses(NetworkRules rules, Pod compute) {
        for (String address : List.of("169.254.0.1", "169.254.255.255", "fe80::1")) {
            assertFalse(rules.letsOut(compute, new Address(address), "TCP", 80), address);
            assertTrue(rules.letsOut(compute, new Address(address), "UDP", 53), address);
        }
        for (String address : List.of("203.0.113.7", "10.0.0.1", "2001:db8::1")) {
            assertTrue(rules.letsOut(compute, new Address(address), "TCP", 443), address);
        }
        assertTrue(rules.letsOut(compute, new Pod("storage", Workstation.JSON.createObjectNode()), "TCP", 9000));
    }

    /** Each container with the role control checks these files when it reads the settings. */
    private static void assertOnlyControlNodesHaveTheFilesOfProviders(Map<String, JsonNode> pods) {
        pods.forEach((name, pod) -> {
            boolean uses = name.matches("spg99-(control|check)-.*");
            JsonNode spec = pod.path("spec");
            assertEquals(uses, spec.findValuesAsText("secretName").contains("providers"), name);
            for (JsonNode mounts : spec.findValues("volumeMounts")) {
                assertEquals(uses, mounts.findValuesAsText("mountPath").contains("/etc/spg99-sign-in"), name);
            }
        });
    }

    private static void assertOnlyUsersOfTheBucketHaveItsKeys(Map<String, JsonNode> pods) {
        pods.forEach((name, pod) -> {
            boolean uses = name.matches("spg99-(compute|pageserver|check)-.*");
            assertEquals(
                    uses ? "bucket" : "node", pod.at("/spec/serviceAccountName").asText(), name);
            for (JsonNode container : pod.path("spec").findParents("envFrom")) {
                assertEquals(
                        uses ? List.of("s3") : List.of(),
                        container.findValues("secretRef").stream()
                                .map(secret -> secret.path("name").asText())
                                .toList(),
                        name);
            }
        });
    }

    private static int evict(String namespace, String pod) {
        String eviction = """
                {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}
                """.formatted(pod);
        return plane.api()
                .post(ControlPlane.path(namespace, "pods/" + pod + "/eviction"), eviction)
                .status();
    }

    @Test
    void eachGroupSpansThreeZonesAndLosesOnlyOnePodToEvictions() throws Exception {
        String namespace = plane.createNamespace("groups");
        String prefix = "a \"b\" ${c}: #d";
        workstation
                .helm(
                        namespace,
                        INSTALL,
                        BUCKET,
                        "zones.required=true,safekeeper.groups={1,2}",
                        "objectStorage.prefix=" + prefix)
                .success();
        SortedMap<String, JsonNode> pods = awaitPlaced(namespace, PODS + 3);

        for (String set : List.of("spg99-control", "spg99-safekeeper", "spg99-safekeeper-g2")) {
            assertEquals(Set.of("a", "b", "c"), zones(pods, set), set);
        }
        assertOnlyThePlatformReachesInternalPorts(rules(namespace), pods);
        assertComputeReachesAllButLinkLocalAddresses(rules(namespace), pod(pods, "spg99-compute-0"));
        for (JsonNode pod : pods.values()) {
            Config settings = settings(pod);
            String name = Workstation.name(pod);
            assertTrue(name.startsWith("spg99-" + settings.getString("node.roles") + "-"), name);
            assertEquals(pod.at("/metadata/labels").path(ControlPlane.ZONE).asText(), settings.getString("node.zone"));
            assertEquals(prefix, settings.getString("object-storage.s3.prefix"));
            if (name.startsWith("spg99-safekeeper")) {
                assertEquals("sk" + name.charAt(name.length() - 1), settings.getString("safekeeper.id"));
                assertEquals(name.contains("-g2-") ? 2 : 1, settings.getInt("safekeeper.group"), name);
            }
            plane.report(pod, "Running", true, true);
        }

        plane.await("each budget allows one eviction")
                .until(() -> plane.list(namespace, "poddisruptionbudgets").values().stream()
                        .allMatch(budget ->
                                budget.at("/status/disruptionsAllowed").asInt() == 1));
        for (String set : List.of("control", "compute", "gateway", "pageserver")) {
            assertEquals(201, evict(namespace, "spg99-" + set + "-0"), set);
            assertEquals(429, evict(namespace, "spg99-" + set + "-1"), set);
        }
        for (String set : List.of("safekeeper", "safekeeper-g2")) {
            assertEquals(201, evict(namespace, "spg99-" + set + "-1"), set);
            assertEquals(429, evict(namespace, "spg99-" + set + "-2"), set);
        }
    }

    @Test
    void inOneZoneTheSafekeepersGetThreeMachinesUnlessZonesAreRequired() throws Exception {
        String oneZone = "safekeeper.nodeSelector.topology\\.kubernetes\\.io/zone=a";
        String preferred = plane.createNamespace("preferred");
        workstation.helm(preferred, INSTALL, BUCKET, oneZone).success();
        SortedMap<String, JsonNode> pods = awaitPlaced(preferred, PODS);
        assertEquals(3, of(pods, "spg99-safekeeper", "/spec/nodeName").size());
        assertEquals(Set.of("a"), zones(pods, "spg99-safekeeper"));

        String required = plane.createNamespace("required");
        workstation
                .helm(required, INSTALL, BUCKET, oneZone, "zones.required=true")
                .success();
        plane.await("two Safekeepers find no zone")
                .until(() -> plane.list(required, "pods").values().stream()
                                .filter(pod -> pod.findValuesAsText("reason").contains("Unschedulable"))
                                .count()
                        == 2);
    }

    @Test
    void theApiServerAcceptsAllOptionalValues() throws Exception {
        // The Prometheus Operator's own definitions are not installed, so these check no fields.
        for (String kind : List.of("PodMonitor", "PrometheusRule")) {
            plane.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", """
                    {"metadata": {"name": "%2$ss.monitoring.coreos.com"},
                     "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
                      "names": {"kind": "%1$s", "plural": "%2$ss"},
                      "versions": [{"name": "v1", "served": true, "storage": true,
                       "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
                    """.formatted(
                            kind, kind.toLowerCase(Locale.ROOT)));
        }
        String namespace = plane.createNamespace("options");
        workstation
                .kubectl(namespace, "wait", "--for=condition=Established", "crd", "--all")
                .success();
        Files.writeString(workstation.home().resolve("options.yaml"), """
                image: {pullSecrets: [registry]}
                objectStorage: {bucket: spg99, endpoint: "https://s3.example.com", existingSecret: s3, caConfigMap: ca,
                                serviceAccountName: bucket}
                tls: {existingSecret: certificate, extraNames: [db.example.com]}
                signIn: {existingSecret: providers}
                control: {volume: {storageClass: fast}, tolerations: [{key: database, operator: Exists}],
                          service: {type: NodePort, externalTrafficPolicy: Cluster}}
                gateway:
                  service: {type: LoadBalancer, annotations: {internal: true}, loadBalancerSourceRanges: [10.0.0.0/8]}
                networkPolicy:
                  statusFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
                  computeEgress: [{to: [{ipBlock: {cidr: 169.254.0.2/32}}], ports: [{port: 80}]}]
                extraEnv: [{name: TZ, value: UTC}]
                podAnnotations: {prometheus.io/port: 8558}
                priorityClassName: system-cluster-critical
                serviceAccountName: node
                monitoring: {scrape: true, alerts: true, labels: {release: prometheus}}
                recovery: {mode: check, existingSecret: keys, options: [--replay]}
                """);
        String notes =
                workstation.helm(namespace, INSTALL + " --values=options.yaml").success();

        SortedMap<String, JsonNode> pods = awaitPlaced(namespace, PODS + 1);
        assertOnlyUsersOfTheBucketHaveItsKeys(pods);
        assertOnlyControlNodesHaveTheFilesOfProviders(pods);

        SortedMap<String, JsonNode> services = plane.list(namespace, "services");
        assertEquals(
                "Local",
                part(services, "spg99-gateway", "/spec/externalTrafficPolicy").asText());
        assertEquals(
                "Cluster",
                part(services, "spg99-api", "/spec/externalTrafficPolicy").asText());
        assertTrue(notes.contains("WARNING: control.service.externalTrafficPolicy is Cluster"), notes);
        assertTrue(notes.contains("WARNING: gateway.service keeps the addresses"), notes);

        NetworkRules rules = rules(namespace);
        Pod compute = pod(pods, "spg99-compute-0");
        // The Job's pod has the first name.
        assertTrue(rules.admits(compute, pod(pods, pods.firstKey()), 17_355));
        assertTrue(rules.admits(compute, new Pod("monitoring", compute.labels()), 8558));
        assertFalse(rules.admits(compute, new Pod("other", compute.labels()), 8558));
        assertTrue(rules.letsOut(compute, new Address("169.254.0.2"), "TCP", 80));
        assertComputeReachesAllButLinkLocalAddresses(rules, compute);
        String selected = workstation
                .kubectl(namespace, "get", "podmonitors,prometheusrules", "--selector=release=prometheus", "-oname")
                .success();
        assertEquals(2, selected.lines().count(), selected);
    }

    private static Map<String, String> identities(String namespace, String resource) {
        Map<String, String> identities = new TreeMap<>();
        plane.list(namespace, resource)
                .forEach((name, object) ->
                        identities.put(name, object.at("/metadata/uid").asText()));
        return identities;
    }

    @Test
    void anUpgradeKeepsTheObjectsAndTheirVolumes() throws Exception {
        String namespace = plane.createNamespace("upgraded");
        workstation.helm(namespace, INSTALL, BUCKET).success();
        SortedMap<String, JsonNode> pods = awaitPlaced(namespace, PODS);
        pods.values().forEach(pod -> plane.report(pod, "Running", true, true));
        Map<String, Map<String, String>> before = new TreeMap<>();
        for (String resource : List.of("statefulsets", "persistentvolumeclaims", "services", "secrets")) {
            before.put(resource, identities(namespace, resource));
        }

        workstation
                .helm(namespace, INSTALL, BUCKET, "safekeeper.volume.size=200Gi")
                .assertRefusal("safekeeper.volume.size must be \"100Gi\"");
        workstation.helm(namespace, INSTALL, BUCKET, "image.tag=2.0.0").success();

        before.forEach((resource, objects) ->
                assertTrue(identities(namespace, resource).entrySet().containsAll(objects.entrySet()), resource));

        // The pod that the rollout replaces first gets the new image and its former volume.
        plane.await("the rollout begins")
                .until(() -> part(plane.list(namespace, "pods"), "spg99-control-2", "/metadata")
                        .has("deletionTimestamp"));
        plane.remove(namespace, "spg99-control-2");
        SortedMap<String, JsonNode> after = awaitPlaced(namespace, PODS);
        assertTrue(part(after, "spg99-control-2", "/spec/containers/0/image")
                .asText()
                .endsWith(":2.0.0"));
        assertEquals(
                List.of("data-spg99-control-2"),
                part(after, "spg99-control-2", "/spec/volumes").findValuesAsText("claimName"));
        assertEquals(before.get("persistentvolumeclaims"), identities(namespace, "persistentvolumeclaims"));

        // A Safekeeper keeps running until the one after it is ready.
        JsonNode safekeeper = Objects.requireNonNull(after.get("spg99-safekeeper-2"));
        assertEquals(part(pods, "spg99-safekeeper-2", "/metadata/uid"), safekeeper.at("/metadata/uid"));
        assertFalse(safekeeper.path("metadata").has("deletionTimestamp"));
        assertEquals("sk2", settings(safekeeper).getString("safekeeper.id"));
    }

    @Test
    void aRecoveryRunsOnlyWithoutAPlatformAndLeavesItsVolumeToTheFirstControlNode() throws Exception {
        String namespace = plane.createNamespace("recovery");
        workstation.helm(namespace, INSTALL, BUCKET, RECOVER).success();
        JsonNode job = awaitPlaced(namespace, 1).firstEntry().getValue();
        assertEquals(List.of("data-spg99-control-0"), job.path("spec").findValuesAsText("claimName"));
        assertTrue(settings(job).getStringList("cluster.seeds").getFirst().startsWith("spg99-control-0."));
        Map<String, String> claims = identities(namespace, "persistentvolumeclaims");
        assertEquals(Set.of("data-spg99-control-0"), claims.keySet());
        plane.report(job, "Succeeded", true, false);

        workstation.helm(namespace, INSTALL, BUCKET).success();
        awaitPlaced(namespace, PODS);
        assertTrue(identities(namespace, "persistentvolumeclaims").entrySet().containsAll(claims.entrySet()));

        workstation.helm(namespace, INSTALL, BUCKET, RECOVER).assertRefusal("needs a namespace without the volumes");
        assertEquals(
                3,
                part(plane.list(namespace, "statefulsets"), "spg99-safekeeper", "/spec/replicas")
                        .asInt());
    }
}
