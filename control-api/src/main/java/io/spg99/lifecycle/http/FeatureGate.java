package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.UpgradeGate;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the features of a format and the nodes of earlier releases apart. A node without format 5 would ignore a
 * reader's hold, a branch's script or a key's scope. A node without format 7 would drop a database's locale, and could
 * not read the event of a rename. The upgrades page lists the features.
 */
final class FeatureGate {

    private FeatureGate() {}

    /** Requires format 5. */
    static CompletionStage<Void> require(ApiServices services, String feature) {
        return require(services, 5, feature);
    }

    /**
     * Fails with a conflict while a node without the format is a member. Otherwise it raises the catalog's version,
     * which keeps such nodes out from then on. Call it before anything of the feature is stored.
     *
     * @param feature its name for users, such as "restore points"
     */
    static CompletionStage<Void> require(ApiServices services, int format, String feature) {
        ClusterNodes nodes = services.nodes();
        return switch (format) {
            case 5 -> UpgradeGate.require(feature, nodes::olderMembers, services.catalog()::requireFormat5);
            case 7 -> UpgradeGate.require(feature, nodes::membersWithoutFormat7, services.catalog()::requireFormat7);
            default -> throw new IllegalArgumentException("there is no gate for this format: format=" + format);
        };
    }
}
