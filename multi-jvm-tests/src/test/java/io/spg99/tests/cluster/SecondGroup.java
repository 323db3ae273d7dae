package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.util.List;
import org.awaitility.Awaitility;

/** Types the commands of docs/operations/safekeeper-groups.md, while the clients of a ledger use {@code acme/shop}. */
record SecondGroup(ThreeMachines cluster) {

    private static final String PAGE = "safekeeper-groups.md";
    private static final String SHOP = "shop";

    /** Leaves the cluster with its first group only. */
    void addUseAndRemove() throws Exception {
        cluster.awaitHealth();
        cluster.prepareSecondGroup();
        try (Ledger ledger = cluster.ledger(SHOP, 1, 2, 3)) {
            ledger.createTable();
            ledger.start(2);
            for (TypedCommand command : TypedCommand.below(PAGE, "## Add a group")) {
                cluster.type(command);
            }
            Awaitility.await("the second group serves")
                    .atMost(WaitLimits.HANG)
                    .until(() -> cluster.api(1)
                                    .get("/v2/safekeeper-groups")
                                    .body()
                                    .at("/items/1/reachable")
                                    .asInt()
                            == 3);

            cluster.type(TypedCommand.below(PAGE, "## Move a database").getFirst());
            assertEquals(2, group());
            ledger.awaitProgress(20);

            List<TypedCommand> removal = TypedCommand.below(PAGE, "## Drain and remove a group");
            cluster.type(removal.getFirst());
            assertEquals(1, group());
            for (int machine : ThreeMachines.SECOND_GROUP) {
                cluster.stop(machine);
            }
            for (TypedCommand command : removal.subList(1, removal.size())) {
                cluster.type(command);
            }
            ledger.awaitProgress(20);
            ledger.stop();
            ledger.verify();
            ledger.dropTable();
        }
    }

    private int group() {
        return cluster.api(1)
                .database(ThreeMachines.TENANT, SHOP)
                .path("safekeeper_group")
                .asInt();
    }
}
