package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Follows docs/operations/kubernetes.md with real kubelets. Only {@code -Plong} has the chart's twelve pods and the
 * shipped timeouts. The shorter form has one pod of most roles.
 */
@Isolated
@Slow.Deployment
class ChartPodsIT {

    private static final String HELM =
            "helm upgrade --install spg99 /share/spg99/kubernetes/spg99 --values /share/values.yaml";
    private static final String WAIT = " --wait --timeout " + Kubernetes.ROLLOUT_LIMIT.toMinutes() + "m";
    private static final String TWO_GROUPS = " --set 'safekeeper.groups={1,2}'";
    private static final String CREATE_KEY_SECRET =
            "kubectl create secret generic spg99-bucket-keys --from-file=bucket.keys";
    private static final String PATIENT =
            "pekko.cluster { seed-node-timeout = 10s, retry-unsuccessful-join-after = 10s,"
                    + " failure-detector { acceptable-heartbeat-pause = 30s, expected-response-after = 30s } }";
    private static final int GATEWAYS = Rounds.of(1, 2);

    /** The pods of the test that restarts them all. */
    private static final int PODS = Rounds.of(9, 12);

    /**
     * With the launcher's low priority, the first compiler would get almost no time while all pods start. It would also
     * begin with all that the image's training has used, of which a pod with one role needs little.
     */
    private static final String COMPILER =
            "-XX:TieredStopAtLevel=1 -XX:CompilerThreadPriority=-1 -XX:-AOTReplayTraining";

    /** AES is slow without the second compiler. */
    private static final String CIPHERS = "TLS_CHACHA20_POLY1305_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";

    private TestReporter progress;
    private Lab lab;
    private Kubernetes cluster;
    private Machine operator;

    @BeforeEach
    void startCluster(TestReporter reporter) throws IOException {
        progress = reporter;
        lab = Lab.open();
        progress.publishEntry("The image is built: " + Packages.image());
        cluster = Kubernetes.start(lab);
        progress.publishEntry("The kubelets have the image.");
        operator = cluster.operator();
        cluster.enterNamespace("db");
    }

    @AfterEach
    void closeLab() throws IOException {
        if (lab != null) {
            lab.close();
        }
    }

    /** All kubelets share this machine's processors, so the pods request little, and Java compiles less. */
    private void writeValues(boolean full, int controls) throws IOException {
        String small = "resources: {requests: {cpu: 100m, memory: 1Gi}}";
        Files.writeString(lab.shared("values.yaml"), """
                objectStorage: {bucket: spg99, endpoint: "http://10.0.0.1:9000", existingSecret: spg99-object-storage}
                zones: {required: true}
                javaOptions: %6$s -Djdk.tls.client.cipherSuites=%4$s
                extraEnv: [{name: AWS_EC2_METADATA_DISABLED, value: "true"}]
                settings: "%2$s"
                safekeeper: {%1$s}
                control: {%1$s, replicas: %5$d}
                compute: {%3$s}
                gateway: {%3$s}
                pageserver: {%3$s}
                """.formatted(
                small, full ? "" : PATIENT, full ? small : small + ", replicas: 1", CIPHERS, controls, COMPILER));
    }

    /** A test has several rollouts, which together take longer than a test may go without progress. */
    private String deploy(String script) throws IOException {
        progress.publishEntry("A rollout begins.");
        String output = cluster.deploy(script);
        progress.publishEntry("The rollout has ended.");
        return output;
    }

    private String createDatabase() throws IOException {
        cluster.spg99("tenant create acme");
        cluster.spg99("db create acme/shop");
        return cluster.spg99("dsn acme/shop");
    }

    private GatewayLedger startLedger(String dsn) throws IOException {
        List<String> gateways = IntStream.range(0, GATEWAYS)
                .mapToObj("spg99-gateway-%d.spg99.db.svc.cluster.local:6432"::formatted)
                .toList();
        return GatewayLedger.start(operator, dsn, "spg99-api.db.svc.cluster.local:8443", gateways);
    }

    /** Connects through the Service, and verifies its name with the CA that the control nodes have published. */
    private String query(String namespace, String dsn, String sql) throws IOException {
        return operator.run("""
                kubectl get configmap spg99-ca --output 'jsonpath={.data.ca\\.crt}' >ca.crt
                address=$(kubectl --namespace %s get service spg99-gateway --output 'jsonpath={.spec.clusterIP}')
                psql "%s&sslmode=verify-full&sslrootcert=ca.crt&hostaddr=$address" -qAtc '%s'
                """.formatted(namespace, dsn, sql));
    }

    private void assertEachPodIsANodeInItsZone() throws IOException {
        String pods = operator.run(
                "kubectl get pods --selector app.kubernetes.io/name=spg99 --output"
                        + " 'jsonpath={range .items[*]}{.metadata.name} {.metadata.labels.topology\\.kubernetes\\.io/zone} up{\"\\n\"}{end}'");
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .untilAsserted(() -> assertEquals(
                        pods.lines().sorted().toList(),
                        new ObjectMapper()
                                .readTree(cluster.spg99("nodes -o json")).findParents("roles").stream()
                                        .map(node -> Stream.of("name", "zone", "state")
                                                .map(field -> node.path(field).asText())
                                                .collect(Collectors.joining(" ")))
                                        .sorted()
                                        .toList()));
    }

    @Test
    @LongRunning
    void helmAloneInstallsAndScalesAPlatform() throws IOException {
        writeValues(Rounds.all(), Rounds.of(1, 3));
        deploy(HELM + WAIT);
        String dsn = createDatabase();
        assertEquals("1", query("db", dsn, "SELECT 1"));
        assertEquals(
                "",
                operator.run(
                        "kubectl logs --selector app.kubernetes.io/name=spg99 -c spg99 --tail -1 | grep 'cluster has removed' || true"));

        GatewayLedger ledger = startLedger(dsn);
        int computes = Rounds.of(1, 2);
        deploy(HELM + WAIT + " --set compute.replicas=" + (computes + 1));
        assertEachPodIsANodeInItsZone();
        if (Rounds.all()) {
            assertARemovedPodJoinsAgain(computes);
            assertAnEmptyFirstControlPodJoins();
        }
        ledger.finish("more pods");
    }

    private void assertARemovedPodJoinsAgain(int index) throws IOException {
        cluster.spg99("nodes drain spg99-compute-" + index);
        deploy(HELM + WAIT + "; kubectl wait --for delete --timeout 6m pod/spg99-compute-" + index);
        operator.await("kubectl exec spg99-control-0 -- spg99 nodes remove --yes spg99-compute-" + index);
        operator.await("kubectl get configmap spg99-ca --output 'jsonpath={.data.revoked}' | grep .");
        deploy(HELM + WAIT + " --set compute.replicas=" + (index + 1));
        assertEachPodIsANodeInItsZone();
    }

    private void assertAnEmptyFirstControlPodJoins() throws IOException {
        deploy("kubectl delete --wait=false pvc/data-spg99-control-0; kubectl delete pod/spg99-control-0");
        operator.await("kubectl wait --for condition=Ready --timeout 0 pod/spg99-control-0");
        assertEquals("spg99-control-0 has joined.", operator.run("kubectl logs spg99-control-0 -c join --tail 1"));
        assertTrue(cluster.spg99("db list").contains("shop"));
    }

    @Test
    @LongRunning
    void anUpgradeRestartsOnePodAtATime() throws IOException {
        // A single control pod would form a new cluster when it restarts, and the other pods would not wait for it.
        writeValues(Rounds.all(), 3);
        String dsn;
        if (Rounds.all()) {
            progress.publishEntry("The previous image is built: " + Packages.previousImage());
            dsn = installPreviousRelease();
            GatewayLedger ledger = startLedger(dsn);
            deploy(HELM + WAIT);
            ledger.finish("upgrade from the previous release");
            assertEquals(
                    "spg99:" + Packages.version(),
                    operator.run(
                            "kubectl get pods --output 'jsonpath={..spec.containers[0].image}' | tr ' ' '\\n' | sort -u"));
        } else {
            // No other test has one-time tokens.
            deploy(HELM + " --set join.automatic=false");
            createTokens();
            dsn = createDatabase();
        }

        GatewayLedger ledger = startLedger(dsn);
        LabCommand watch = operator.start(
                "kubectl get pods --watch --output 'jsonpath={.metadata.name} {.status.containerStatuses[0].state}{\"\\n\"}'");
        deploy(HELM
                + WAIT
                + " --set-string 'settings=%s'"
                        .formatted((Rounds.all() ? "" : PATIENT.replace(",", "\\,") + "\n")
                                + "spg99.scrub.interval = 2d"));
        if (Rounds.all()) {
            JsonNode report = ledger.finishUndisturbed("a changed setting");
            assertTrue(report.required("longest_time_without_api_s").asDouble() < 10, report::toString);
        } else {
            // The only compute pod has no successor for its writer, so clients see errors.
            ledger.finish("a changed setting");
        }
        assertOnePodAtATimeWasDown(watch.outputSoFar());
        assertEachPodIsANodeInItsZone();
    }

    private String installPreviousRelease() throws IOException {
        cluster.load(Packages.previousImage(), "previous");
        lab.share(Packages.previousSources().resolve("distribution"), "previous");
        deploy(HELM.replace("/share/spg99/", "/share/previous/") + WAIT + " --set image.tag=" + Packages.PREVIOUS);
        return createDatabase();
    }

    private void createTokens() throws IOException {
        operator.await("test $(kubectl get pods --output name | wc -l) = %d; kubectl exec spg99-control-0 -- id"
                .formatted(PODS));
        deploy(
                "sh /share/spg99/kubernetes/create-tokens.sh; kubectl wait --for condition=Ready --timeout 10m pods --all");
        assertEquals("All pods have joined.", operator.run("sh /share/spg99/kubernetes/create-tokens.sh"));
    }

    /** @param changes a line for each change of a pod, with its name and its container's state */
    private static void assertOnePodAtATimeWasDown(String changes) {
        Set<String> down = new TreeSet<>();
        Set<String> restarted = new TreeSet<>();
        for (String change : changes.lines().toList()) {
            String pod = change.split(" ", 2)[0];
            if (change.contains("\"running\"")) {
                down.remove(pod);
            } else {
                down.add(pod);
                restarted.add(pod);
            }
            assertTrue(down.size() <= 1, () -> down + " were down together:\n" + changes);
        }
        assertEquals(PODS, restarted.size(), changes);
    }

    @Test
    @LongRunning
    void theJobRecoversAnEncryptedPlatformWhichThenRunsWithTwoGroups() throws IOException {
        writeValues(false, 1);
        String dsn = losePlatform();
        String helm = HELM + " --set objectStorage.keySecret=spg99-bucket-keys";
        if (Rounds.all()) {
            operator.run(CREATE_KEY_SECRET);
            deploy(helm);
            operator.await(
                    "kubectl logs spg99-compute-0 | grep 'already has another platform'", Kubernetes.ROLLOUT_LIMIT);
            deploy("helm uninstall spg99; kubectl delete pods --all --grace-period 1");
        }
        cluster.enterNamespace("recovered");
        operator.run(CREATE_KEY_SECRET);
        String report =
                deploy("kubectl create secret generic spg99-keys --from-file=platform.keys --from-file=passphrase\n"
                        + helm + TWO_GROUPS + WAIT
                        + " --wait-for-jobs --set recovery.mode=recover,recovery.existingSecret=spg99-keys\n"
                        + "kubectl logs --selector app.kubernetes.io/name=spg99-recovery --tail -1");
        assertTrue(report.contains("The platform is recovered"), report);

        deploy(helm + TWO_GROUPS + WAIT);
        assertEquals("500500", query("recovered", dsn, "SELECT sum(id) FROM item"));
        assertEachPodIsANodeInItsZone();
        operator.await(
                "kubectl exec spg99-control-0 -- spg99 db create demo/orders --group 2 -o json | grep '\"safekeeper_group\": *2'");
        assertEquals(
                "500500",
                query(
                        "recovered",
                        cluster.spg99("dsn demo/orders"),
                        "CREATE TABLE item AS SELECT generate_series(1, 1000) AS id; SELECT sum(id) FROM item"));

        // With recovery.platformIsLost, the chart does not see the volumes of a platform, so the Job's script protects
        // them too.
        String refusal = operator.refusal("kubectl exec spg99-control-0 -- sh /etc/spg99/recover.sh --version");
        assertTrue(refusal.contains("nothing was recovered"), refusal);
        String saved =
                cluster.spg99("backup keys /tmp/keys --config /etc/spg99/node.conf --passphrase-file /etc/hostname");
        assertTrue(saved.contains("the bucket was not checked") && !saved.contains("Warning"), saved);
    }

    /**
     * Leaves a platform's encrypted bucket, its saved keys and their passphrase, and the bucket keys as restored from
     * those. It is a {@code dev} platform, which starts much faster than pods.
     *
     * @return the DSN of its database, with the address of the chart's Service
     */
    private String losePlatform() throws IOException {
        lab.share(Path.of(System.getProperty("java.home")), "jdk");
        String shell = """
                set -a
                source /share/bucket.env
                SPG99_OBJECT_STORAGE=s3 SPG99_S3_ENDPOINT=http://10.0.0.1:9000 SPG99_S3_BUCKET=spg99 SPG99_TRAINING=off
                SPG99_JAVA_HOME=/share/jdk SPG99_JAVA_OPTS=-XX:TieredStopAtLevel=1 PATH=$PATH:/share/spg99
                SPG99_BUCKET_KEY_FILE=$PWD/lost.keys
                """;
        operator.run(shell + "spg99 bucket-key create lost.keys");
        operator.start(shell + "echo $$ >dev.pid; exec spg99 dev");
        operator.await("test -e .spg99/dev.json");
        operator.run(shell + """
                spg99 psql demo/app -c 'CREATE TABLE item AS SELECT generate_series(1, 1000) AS id'
                spg99 db stop demo/app --wait
                echo 'correct horse battery staple' >passphrase
                spg99 backup keys platform.keys --passphrase-file passphrase
                spg99 bucket-key restore bucket.keys --keys platform.keys --passphrase-file passphrase
                """);
        operator.await(
                shell
                        + "spg99 db show demo/app -o json | python3 -c 'import json, sys; d = json.load(sys.stdin); assert d[\"archived_lsn\"] == d[\"wal_lsn\"] and d[\"archive_lag_seconds\"] == 0'");
        operator.await(shell
                + "spg99 recover --check --keys platform.keys --passphrase-file passphrase | grep '^demo/app .* ok$'");
        return operator.run(shell + "spg99 dsn demo/app; kill -KILL $(cat dev.pid)")
                .replace("127.0.0.1:6432", "spg99-gateway:5432");
    }
}
