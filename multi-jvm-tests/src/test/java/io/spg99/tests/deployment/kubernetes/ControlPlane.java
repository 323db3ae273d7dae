package io.spg99.tests.deployment.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * The real etcd, API server, controllers and scheduler of Kubernetes, on the loopback interface. Its machines are only
 * objects, and no volume is provisioned. Zone a has four machines, zones b and c have one each, and one has no zone.
 */
final class ControlPlane implements AutoCloseable {

    static final String ZONE = "topology.kubernetes.io/zone";

    private static final List<String> MACHINES = List.of("a1", "a2", "a3", "a4", "b1", "c1", "zoneless");

    private final Workstation workstation;
    private final Map<Path, Process> servers = new LinkedHashMap<>();
    private @Nullable ApiClient api;

    private ControlPlane(Workstation workstation) {
        this.workstation = workstation;
    }

    static ControlPlane start(Workstation workstation) throws IOException, InterruptedException {
        ControlPlane plane = new ControlPlane(workstation);
        try {
            plane.startApiServer();
            plane.startControllers();
            MACHINES.forEach(plane::addMachine);
            return plane;
        } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
            plane.close();
            throw e;
        }
    }

    private void startApiServer() throws IOException, InterruptedException {
        String etcd = "http://127.0.0.1:" + ReservedPorts.next();
        String peer = "http://127.0.0.1:" + ReservedPorts.next();
        serve(
                "etcd",
                "--data-dir=etcd",
                "--listen-client-urls=" + etcd,
                "--advertise-client-urls=" + etcd,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer);
        workstation
                .run(List.of(Workstation.program("openssl"), "genrsa", "-out", "accounts.key", "2048"))
                .success();
        Files.writeString(workstation.home().resolve("users.csv"), workstation.token() + ",test,1,system:masters\n");
        serve(
                "kube-apiserver",
                "--etcd-servers=" + etcd,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                "--secure-port=" + workstation.port(),
                "--cert-dir=.",
                "--token-auth-file=users.csv",
                "--authorization-mode=RBAC",
                "--service-account-issuer=" + workstation.url(),
                "--service-account-key-file=accounts.key",
                "--service-account-signing-key-file=accounts.key",
                "--service-cluster-ip-range=10.96.0.0/24",
                // These wait for a kubelet or for controllers that do not run here.
                "--disable-admission-plugins=TaintNodesByCondition,StorageObjectInUseProtection,ServiceAccount",
                // It is on by default from version 1.35 on.
                "--feature-gates=PodTopologyLabelsAdmission=true");
        await("the API server is ready").ignoreExceptions().until(() -> {
            api = ApiClient.secured(workstation.url(), workstation.token(), workstation.certificate());
            return api().get("/readyz").status() == 200;
        });
    }

    private void startControllers() throws IOException {
        serve(
                "kube-controller-manager",
                "--kubeconfig=" + workstation.kubeconfig(),
                "--secure-port=0",
                "--leader-elect=false",
                "--kube-api-qps=500",
                "--controllers=statefulset,job,disruption,garbagecollector");
        Files.writeString(workstation.home().resolve("scheduler.yaml"), """
                apiVersion: kubescheduler.config.k8s.io/v1
                kind: KubeSchedulerConfiguration
                clientConnection: {kubeconfig: "%s"}
                leaderElection: {leaderElect: false}
                profiles:
                  - plugins: {multiPoint: {disabled: [{name: VolumeBinding}, {name: VolumeZone}]}}
                """.formatted(workstation.kubeconfig()));
        serve("kube-scheduler", "--config=scheduler.yaml", "--secure-port=0");
    }

    private void serve(String program, String... arguments) throws IOException {
        List<String> words = new ArrayList<>(List.of(Workstation.program(program)));
        words.addAll(List.of(arguments));
        Path log = workstation.home().resolve(program + ".log");
        servers.put(
                log,
                workstation
                        .command(words)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start());
    }

    private void addMachine(String name) {
        String zone = name.equals("zoneless") ? "" : ", \"%s\": \"%s\"".formatted(ZONE, name.charAt(0));
        create("/api/v1/nodes", """
                {"metadata": {"name": "%1$s", "labels": {"kubernetes.io/hostname": "%1$s"%2$s}},
                 "status": {"capacity": {"cpu": "256", "memory": "1Ti", "pods": "200"}}}
                """.formatted(name, zone));
    }

    /** Returns a wait that fails at once if a server has ended. */
    ConditionFactory await(String what) {
        return Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250))
                .failFast(() -> {
                    for (Map.Entry<Path, Process> server : servers.entrySet()) {
                        if (!server.getValue().isAlive()) {
                            throw new AssertionError(Files.readString(server.getKey()));
                        }
                    }
                });
    }

    ApiClient api() {
        if (api == null) {
            throw new IllegalStateException("the API server has not started");
        }
        return api;
    }

    void create(String path, String json) {
        ApiClient.Answer answer = api().post(path, json);
        assertEquals(201, answer.status(), answer::toString);
    }

    /** Creates a namespace that admits only pods of the strictest Pod Security Standard. */
    String createNamespace(String name) {
        create("/api/v1/namespaces", """
                {"metadata": {"name": "%s", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}
                """.formatted(name));
        return name;
    }

    /** @param resource such as {@code pods} or {@code secrets/spg99-tokens} */
    static String path(String namespace, String resource) {
        String group = switch (resource.split("/", 2)[0]) {
            case "statefulsets" -> "/apis/apps/v1";
            case "networkpolicies" -> "/apis/networking.k8s.io/v1";
            case "jobs" -> "/apis/batch/v1";
            case "poddisruptionbudgets" -> "/apis/policy/v1";
            default -> "/api/v1";
        };
        return group + "/namespaces/" + namespace + "/" + resource;
    }

    /** Returns the objects of one kind by their names. */
    SortedMap<String, JsonNode> list(String namespace, String resource) {
        ApiClient.Answer answer = api().get(path(namespace, resource));
        assertEquals(200, answer.status(), answer::toString);
        SortedMap<String, JsonNode> objects = new TreeMap<>();
        answer.body().path("items").forEach(object -> objects.put(Workstation.name(object), object));
        return objects;
    }

    /** Reports the state of a pod, as its kubelet would. */
    void report(JsonNode pod, String phase, boolean initialized, boolean ready) {
        ObjectNode changed = pod.deepCopy();
        changed.withObject("/metadata").remove("resourceVersion");
        var conditions = changed.withObject("/status").put("phase", phase).putArray("conditions");
        conditions.addObject().put("type", "Initialized").put("status", initialized ? "True" : "False");
        conditions.addObject().put("type", "Ready").put("status", ready ? "True" : "False");
        if (!changed.get("status").equals(pod.get("status"))) {
            String path = path(pod.at("/metadata/namespace").asText(), "pods/" + Workstation.name(pod) + "/status");
            ApiClient.Answer answer = api().call("PUT", path, changed.toString());
            // A controller may have deleted or replaced the pod.
            assertTrue(List.of(200, 404, 409).contains(answer.status()), answer::toString);
        }
    }

    /** Confirms that the containers of a pod have ended, as its kubelet would. */
    void remove(String namespace, String pod) {
        api().delete(path(namespace, "pods/" + pod + "?gracePeriodSeconds=0"));
    }

    @Override
    public void close() {
        // The API server takes many seconds to stop in order.
        servers.values().forEach(server -> Program.end(server.destroyForcibly(), WaitLimits.HANG));
    }
}
