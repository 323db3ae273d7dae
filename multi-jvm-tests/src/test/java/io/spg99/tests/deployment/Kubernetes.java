package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.fail;

import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A cluster with three kubelets, each in a zone of its own, and the machine from which an operator uses it. */
record Kubernetes(Lab lab, Machine operator, List<Machine> workers) {

    /** Twelve pods restart one after the other. */
    static final Duration ROLLOUT_LIMIT = Duration.ofMinutes(20);

    private static final String STORAGE_CLASS = """
            kubectl create --filename=- <<END
            {apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner,
             metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}},
             volumeBindingMode: WaitForFirstConsumer}
            END
            """;

    /** The workers get this build's image, and {@code /share/spg99} is its unpacked archive. */
    static Kubernetes start(Lab lab) throws IOException {
        lab.shareBucket();
        lab.sharePrograms(
                "etcd kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy coredns kubectl helm"
                        .split(" "));
        lab.share(Packages.archive(), "spg99.tar.gz");
        Machine operator = lab.boot("control", 1, "kubernetes-control");
        operator.await("kubectl get serviceaccount default");
        operator.run(STORAGE_CLASS
                + "mkdir /share/spg99; tar -xzf /share/spg99.tar.gz -C /share/spg99 --strip-components=1");
        List<Machine> workers = new ArrayList<>();
        for (int number = 2; number <= 4; number++) {
            workers.add(lab.boot("worker-" + number, number, "kubernetes-worker"));
        }
        for (Machine worker : workers) {
            worker.await("kubectl wait --for condition=Ready --timeout 0 node/\"$(cat /etc/hostname)\"");
        }
        Kubernetes cluster = new Kubernetes(lab, operator, workers);
        cluster.load(Packages.image(), "image");
        return cluster;
    }

    void load(Path image, String name) throws IOException {
        lab.share(image, name + ".archive");
        List<LabCommand> imports = new ArrayList<>();
        for (Machine worker : workers) {
            // With --force, gzip passes an uncompressed archive on.
            imports.add(worker.start(
                    "gzip -dc --force /share/%s.archive | ctr --namespace k8s.io images import -".formatted(name)));
        }
        for (LabCommand running : imports) {
            running.output(Packages.IMAGE_LIMIT);
        }
    }

    /** Creates a namespace with the strictest Pod Security Standard and the bucket's keys, and works in it from now on. */
    void enterNamespace(String name) throws IOException {
        operator.run("""
                kubectl create namespace %1$s
                kubectl label namespace %1$s pod-security.kubernetes.io/enforce=restricted
                kubectl config set-context --current --namespace %1$s
                kubectl create secret generic spg99-object-storage --from-env-file=/share/bucket.env
                """.formatted(name));
    }

    /** Runs a script that waits for pods. If it fails, the message has their states and their logs. */
    String deploy(String script) throws IOException {
        long began = System.nanoTime();
        LabCommand.Result result = operator.start(script).end(ROLLOUT_LIMIT.plus(WaitLimits.HANG));
        System.out.printf("%d s: %s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began), script);
        if (result.code() != 0) {
            fail(result.output() + "\n"
                    + operator.start("""
                    kubectl get pods --output wide
                    kubectl logs --selector app.kubernetes.io/name --all-containers --prefix --tail 15 --ignore-errors
                    """).end(WaitLimits.HANG).output());
        }
        return result.output();
    }

    /** Runs a command of SPG99 in a control pod, and returns only its standard output. */
    String spg99(String arguments) throws IOException {
        return operator.run("kubectl exec spg99-control-0 -c spg99 -- spg99 %s 2>errors || { cat errors; false; }"
                .formatted(arguments));
    }
}
