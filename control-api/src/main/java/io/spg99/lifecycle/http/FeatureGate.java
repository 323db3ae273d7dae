package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.UpgradeGate;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the features of format 5 and the nodes of earlier releases apart. Such a node would ignore a reader's hold, a
 * branch's script or a key's scope. The upgrades page lists the features.
 */
final class FeatureGate {

    private FeatureGate() {}

    /**
     * Fails with a conflict while an older node is a member. Otherwise it raises the catalog's version, which keeps
     * older nodes out from then on. Call it before anything of the feature is stored.
     *
     * @param feature its name for users, such as "restore points"
     */
    static CompletionStage<Void> require(ApiServices services, String feature) {
        return UpgradeGate.require(feature, services.nodes()::olderMembers, services.catalog()::requireFormat5);
    }

    /** Does the same for a setting that declares its oldest format. */
    static CompletionStage<Void> require(ApiServices services, int format, String feature) {
        if (format != 5) {
            throw new IllegalArgumentException("there is no gate for this format: format=" + format);
        }
        return require(services, feature);
    }
}
