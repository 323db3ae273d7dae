package io.spg99.tests.deployment.kubernetes;

import static io.spg99.tests.deployment.kubernetes.Workstation.part;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

/** What Helm renders from the chart, and which values it refuses. */
class KubernetesTest {

    private static final String BUCKET = "objectStorage.bucket=spg99";

    private Workstation workstation;

    @BeforeEach
    void makeWorkstation(@TempDir Path home) throws IOException {
        workstation = new Workstation(home);
    }

    private static Set<String> all(Map<String, JsonNode> objects, String field) {
        return objects.values().stream()
                .flatMap(object -> object.findValuesAsText(field).stream())
                .collect(Collectors.toSet());
    }

    @Test
    void theChartOfACloneWarnsThatItsImageTagNamesNoCommit() throws Exception {
        String install = "install --dry-run=client";
        assertTrue(workstation.helm("db", install, BUCKET).success().contains("names no commit"));
        assertFalse(workstation
                .helm("db", install, BUCKET, "image.tag=0.2.0-20261229044644-1861017e")
                .success()
                .contains("names no commit"));
    }

    @Test
    void theNotesWarnOfBlockedCredentialsUnlessThePoliciesAreOff() throws Exception {
        String install = "install --dry-run=client";
        String on = workstation.helm("db", install, BUCKET).success();
        assertTrue(on.contains("allow it in networkPolicy.computeEgress"), on);
        String off = workstation
                .helm("db", install, BUCKET, "networkPolicy.enabled=false")
                .success();
        assertFalse(off.contains("WARNING") || off.contains("kind: NetworkPolicy"), off);
    }

    @Test
    void theImageHasTheVersionOfThisBuildAndNeedsNoRegistry() throws Exception {
        String version = Files.readString(Path.of("..", "pom.xml")).split("</?version>", 3)[1];
        Map<String, JsonNode> objects = workstation.render(BUCKET, "recovery.mode=check,recovery.existingSecret=keys");

        assertEquals(Set.of("spg99:" + version), all(objects, "image"));
        assertEquals(Set.of("IfNotPresent"), all(objects, "imagePullPolicy"));
        assertTrue(Files.readAllLines(Workstation.CHART.resolve("Chart.yaml")).contains("version: " + version));

        String digest = "sha256:" + "ab".repeat(32);
        assertEquals(
                Set.of("example.com:5000/spg99@" + digest),
                all(
                        workstation.render(BUCKET, "image.repository=example.com:5000/spg99,image.digest=" + digest),
                        "image"));
    }

    @Test
    void theAlertRulesAreThoseOfTheMonitoringDirectory() throws Exception {
        Object rules = new Yaml().load(Files.readString(Path.of("..", "monitoring", "alerts.yml")));
        assertEquals(
                Workstation.JSON.valueToTree(rules),
                part(workstation.render(BUCKET, "monitoring.alerts=true"), "PrometheusRule/spg99", "/spec"));

        Map<String, JsonNode> objects = workstation.render(
                BUCKET, "monitoring.alerts=true,monitoring.scrape=true,monitoring.manualUrl=https://example.com/docs/");
        assertTrue(all(objects, "runbook_url").contains("https://example.com/docs/operations/alerts.md#spg99nodedown"));
        assertEquals(Set.of("spg99-db"), all(objects, "replacement"));
    }

    @Test
    void aNewGroupChangesNoOtherObjectButASettingRestartsTheNodes() throws Exception {
        Map<String, JsonNode> one = workstation.render(BUCKET);
        Map<String, JsonNode> three = workstation.render(BUCKET, "safekeeper.groups={1,3}");
        assertTrue(three.keySet()
                .removeAll(List.of("StatefulSet/spg99-safekeeper-g3", "PodDisruptionBudget/spg99-safekeeper-g3")));
        assertEquals(one, three);

        Map<String, JsonNode> changed = workstation.render(BUCKET, "settings=spg99.scrub.interval = 1d");
        assertNotEquals(
                part(one, "StatefulSet/spg99-pageserver", "/spec/template"),
                part(changed, "StatefulSet/spg99-pageserver", "/spec/template"));
    }

    @Test
    void theOutputIsTheSameEachTime_andNamesNothingThatAPodWrites() throws Exception {
        String check = "recovery.mode=check,recovery.existingSecret=keys";
        Map<String, JsonNode> objects = workstation.render(BUCKET, check);
        assertEquals(objects, workstation.render(BUCKET, check));
        assertFalse(part(objects, "ConfigMap/spg99-ca", "").has("data"));
        assertEquals(
                "PersistentVolumeClaim",
                part(objects, "StatefulSet/spg99-control", "/spec/volumeClaimTemplates/0/kind")
                        .asText());
        for (String change : List.of("recovery.attempt=2", "image.tag=2.0.0")) {
            assertEquals(
                    List.of("Job"),
                    workstation.render(BUCKET, check, change).keySet().stream()
                            .filter(key -> !objects.containsKey(key))
                            .map(key -> key.split("/", 2)[0])
                            .toList());
        }
    }

    @Test
    void onlyThePodsThatUseOrSaveTheBucketKeysGetThem() throws Exception {
        String secret = "objectStorage.keySecret=bucket-secret";
        String recovery = "recovery.existingSecret=keys,recovery.platformIsLost=true,recovery.mode=";
        Set<String> nodes = Set.of("spg99-control", "spg99-compute", "spg99-pageserver");

        assertEquals(Set.of(), withBucketKeys(workstation.render(BUCKET)));
        assertEquals(nodes, withBucketKeys(workstation.render(BUCKET, secret, recovery + "check")));
        assertEquals(
                nodes.size() + 1,
                withBucketKeys(workstation.render(BUCKET, secret, recovery + "recover"))
                        .size());
    }

    @Test
    void withoutSavedKeys_theJobGetsOnlyTheBucketKeys() throws Exception {
        Map<String, JsonNode> objects = workstation.render(
                BUCKET, "objectStorage.keySecret=bucket-secret", "recovery.mode=check,recovery.keysAreLost=true");

        assertEquals(4, withBucketKeys(objects).size());
        assertFalse(objects.toString().contains("platform.keys"));
    }

    private static Set<String> withBucketKeys(Map<String, JsonNode> objects) {
        Set<String> names = new HashSet<>();
        objects.forEach((key, object) -> {
            boolean hasSecret = object.findValuesAsText("secretName").contains("bucket-secret");
            assertEquals(hasSecret, object.findValuesAsText("mountPath").contains("/etc/spg99-keys"), key);
            assertEquals(hasSecret, object.findValuesAsText("value").contains("/etc/spg99-keys/bucket.keys"), key);
            if (hasSecret) {
                names.add(object.at("/metadata/name").asText());
            }
        });
        return names;
    }

    @Test
    void onlyAControlPodGetsATokenForKubernetes() throws Exception {
        workstation
                .render(BUCKET)
                .forEach((key, object) -> assertEquals(
                        key.equals("StatefulSet/spg99-control"),
                        object.findValues("serviceAccountToken").stream().anyMatch(token -> !token.has("audience")),
                        key));
        Map<String, JsonNode> manual = workstation.render(BUCKET, "join.automatic=false");
        assertFalse(manual.toString().contains("serviceAccountToken") || manual.containsKey("Role/spg99-control"));
    }

    @Test
    void labelsAndAffinityAddToThoseOfTheChart() throws Exception {
        String affinity = "safekeeper.affinity=" + Workstation.JSON.readTree("""
     {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution":
        {"nodeSelectorTerms": [{"matchExpressions": [{"key": "disk", "operator": "Exists"}]}]}},
      "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "rack"}]}}
     """);
        String text = workstation
                .helm(
                        "db",
                        "template --show-only templates/nodes.yaml --set-json " + affinity,
                        BUCKET,
                        "zones.required=true,podSecurityContext.runAsUser=null",
                        "podLabels.team=data,podLabels.app\\.kubernetes\\.io/name=other")
                .success();
        JsonNode pod = part(Workstation.objects(text), "StatefulSet/spg99-safekeeper", "/spec/template");

        assertEquals(
                List.of("disk", ControlPlane.ZONE), pod.at("/spec/affinity").findValuesAsText("key"));
        assertEquals(
                List.of("rack", ControlPlane.ZONE), pod.at("/spec/affinity").findValuesAsText("topologyKey"));
        assertEquals("data", pod.at("/metadata/labels/team").asText());
        assertEquals(
                "spg99",
                pod.at("/metadata/labels").path("app.kubernetes.io/name").asText());
        assertFalse(pod.at("/spec/securityContext").has("runAsUser"));
    }

    @Test
    void aZoneInTheValuesReplacesThatOfThePodsLabel() throws Exception {
        Map<String, JsonNode> objects = workstation.render(BUCKET, "zones.ofPods.spg99-compute-1=eu-1b");
        String script = part(objects, "ConfigMap/spg99-node", "/data/start.sh").asText();
        Path program = Files.createDirectory(workstation.home().resolve("bin")).resolve("spg99");
        assertTrue(Files.writeString(program, "#!/bin/sh\necho \"$SPG99_NODE_ZONE $1\"\n")
                .toFile()
                .setExecutable(true));

        for (Map.Entry<String, String> pod :
                Map.of("spg99-compute-1", "eu-1b", "spg99-compute-10", "label").entrySet()) {
            List<String> start = List.of(
                    "/usr/bin/env",
                    "POD_NAME=" + pod.getKey(),
                    "SPG99_NODE_ZONE=label",
                    "sh",
                    "-c",
                    script,
                    "sh",
                    "node");
            assertEquals(pod.getValue() + " node\n", workstation.run(start).success());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            objectStorage.bucket=       | objectStorage.bucket is not set
            image.tag=latest            | image.tag must name a version
            image.repository=spg99:1.0  | put that into image.tag
            safekeeper.groups={2}       | must list group 1
            safekeeper.groups={1,1}     | /safekeeper/groups
            safekeeper.replicas=5       | replicas
            compute.volume.size=10GB    | /compute/volume/size
            gateway.public=example.com  | /gateway/public
            recovery.mode=recover       | recovery.existingSecret is not set
            recovery.mode=recover,recovery.existingSecret=keys | set recovery.platformIsLost=true
            """)
    void aWrongValueIsRefusedByItsName(String value, String cause) throws Exception {
        workstation.helm("db", "template", BUCKET, value).assertRefusal(cause);
    }
}
