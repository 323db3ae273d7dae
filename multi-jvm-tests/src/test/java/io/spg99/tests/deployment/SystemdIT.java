package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.PatientNodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Follows docs/operations/install.md with apt and systemd on three machines. */
@Isolated
@Slow.Deployment
class SystemdIT {

    private static final String INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get install -y /share/spg99.deb";

    private static String nodeFile(int number) {
        return """
            spg99 {
              node { roles = [control, compute, gateway, safekeeper, pageserver], name = db%1$d }
              address.advertise = "10.0.0.%2$d"
              safekeeper.id = sk%1$d
              cluster.seeds = ["10.0.0.2:17355", "10.0.0.3:17355", "10.0.0.4:17355"]
              object-storage { kind = s3, s3 { bucket = spg99, endpoint = "http://10.0.0.1:9000" } }
              object-storage.key-file = /etc/spg99/bucket.keys
            }
            """.formatted(number, number + 1) + PatientNodes.FAILURE_DETECTOR;
    }

    @Test
    @LongRunning
    void threeMachinesInstallThePackage_andRestartInTurnWhenTwoGetItAgainAtOnce() throws IOException {
        try (Lab lab = Lab.open()) {
            lab.shareBucket();
            lab.share(Packages.made(".deb"), "spg99.deb");
            Machine client = lab.boot("storage", 1, "storage");
            List<Machine> machines = new ArrayList<>();
            for (int number = 1; number <= 3; number++) {
                machines.add(lab.boot("db" + number, number + 1, "systemd"));
                machines.getLast().await("systemctl is-active multi-user.target");
            }
            Machine first = machines.getFirst();
            assertRefusedWithoutJava(first);
            for (Machine machine : machines) {
                install(machine, machines.indexOf(machine) + 1);
            }
            first.run("systemctl enable --now spg99");
            for (Machine machine : machines.subList(1, 3)) {
                first.await("spg99 token create >/share/token");
                String joined = machine.run("sudo -u spg99 spg99 join --config /etc/spg99/node.conf </share/token");
                assertTrue(joined.endsWith("To start it: systemctl enable --now spg99"), joined);
                machine.run("systemctl enable --now spg99");
            }
            awaitReady(client);
            first.run("journalctl --identifier spg99 | grep 'This node is ready'");
            first.run("spg99 tenant create acme; spg99 db create acme/shop");

            GatewayLedger ledger = GatewayLedger.start(
                    client,
                    first.run("spg99 dsn acme/shop"),
                    "10.0.0.4:8443",
                    List.of("10.0.0.2:6432", "10.0.0.3:6432", "10.0.0.4:6432"));
            reinstallAtOnce(machines.subList(0, 2));
            awaitReady(client);
            ledger.finishUndisturbed("two machines get the package at once");
            assertNeverStoppedTogether(machines.get(0), machines.get(1));
        }
    }

    /** Without its lists, apt knows no Java 25, as on Debian 12. */
    private static void assertRefusedWithoutJava(Machine machine) throws IOException {
        machine.run("mv /var/lib/apt/lists lists");
        String refusal = machine.refusal(INSTALL);
        assertTrue(refusal.contains("needs Java 25 or newer, found none"), refusal);
        machine.run("test ! -e /usr/bin/spg99; rm -rf /var/lib/apt/lists; mv lists /var/lib/apt");
    }

    /** The node's file has no credentials, so the doctor reaches the bucket only if it reads the service's variables. */
    private static void install(Machine machine, int number) throws IOException {
        machine.run(INSTALL + """

                cat >/etc/spg99/node.conf <<END
                %s
                END
                [ -e /share/bucket.keys ] || spg99 bucket-key create /share/bucket.keys
                install -o root -g spg99 -m 0640 /share/bucket.keys /etc/spg99/
                cat /share/bucket.env - >/etc/default/spg99 <<END
                AWS_EC2_METADATA_DISABLED=true
                SPG99_TRAINING=off
                SPG99_JAVA_OPTS="-Xmx1g -XX:TieredStopAtLevel=1"
                END
                """.formatted(nodeFile(number)));
        if (number == 1) {
            machine.run("spg99 config check /etc/spg99/node.conf");
            String report = machine.start("sudo -u spg99 spg99 doctor --config /etc/spg99/node.conf")
                    .end(WaitLimits.HANG)
                    .output();
            assertTrue(report.contains("work in the bucket spg99") && !report.contains("logback"), report);
        }
    }

    private static void awaitReady(Machine client) {
        client.await("for n in 2 3 4; do curl -fsS http://10.0.0.$n:8558/ready; done");
    }

    private static void reinstallAtOnce(List<Machine> machines) throws IOException {
        List<LabCommand> running = new ArrayList<>();
        for (Machine machine : machines) {
            running.add(machine.start(INSTALL + " --reinstall"));
        }
        for (LabCommand command : running) {
            command.output(WaitLimits.HANG.multipliedBy(2));
        }
    }

    /** The node that stops later must end after the other one is ready again. */
    private static void assertNeverStoppedTogether(Machine one, Machine other) throws IOException {
        String times =
                "for text in 'Stopped spg99' 'This node is ready'; do journalctl --unit spg99 --output short-unix | grep \"$text\" | tail -n 1 | cut -d ' ' -f 1; done";
        List<Double> a = one.run(times).lines().map(Double::valueOf).toList();
        List<Double> b = other.run(times).lines().map(Double::valueOf).toList();
        assertTrue(a.get(1) < b.get(0) || b.get(1) < a.get(0), "stopped and ready: " + a + " " + b);
    }
}
