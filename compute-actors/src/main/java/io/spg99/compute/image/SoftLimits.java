package io.spg99.compute.image;

import com.typesafe.config.Config;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells which cache limits are shares that a server may exceed while the disk has room.
 *
 * @param all      whether the limits that an operator has set are shares too
 * @param defaults the limits in bytes that no operator has set on this node, by the name of their profile
 */
record SoftLimits(boolean all, Map<String, Long> defaults) {

    static final SoftLimits NONE = new SoftLimits(false, Map.of());

    static SoftLimits from(Config root) {
        Config profiles = root.getConfig("spg99.compute.profiles");
        Map<String, Long> defaults = new HashMap<>();
        for (String name : profiles.root().keySet()) {
            String path = name + ".cache-limit";
            if ("reference.conf".equals(profiles.getValue(path).origin().resource())) {
                defaults.put(name, profiles.getBytes(path));
            }
        }
        return new SoftLimits(root.getBoolean("spg99.compute.soft-cache-limits"), Map.copyOf(defaults));
    }

    /** @param limit comes from the node of the database's actor, where an operator may have set it too */
    boolean includes(String profile, long limit) {
        return all || Long.valueOf(limit).equals(defaults.get(profile));
    }
}
