package io.spg99.lifecycle.autoscale;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The thresholds of the autoscaler; see {@code spg99.lifecycle.autoscaler} in reference.conf.
 *
 * @param upAfter how long a load must last before a larger profile is chosen
 * @param upAt the share of the profile's CPU or memory above which a writer needs a larger profile
 * @param roomAt the largest share of the new profile that the load may take up
 * @param downAfter how long the load must stay low before a smaller profile is chosen
 * @param downAt the share of the smaller profile below which the load must stay
 * @param missesAt the cache misses per second above which a full cache is too small
 */
public record AutoscalerSettings(
        Duration upAfter, double upAt, double roomAt, Duration downAfter, double downAt, double missesAt) {

    public AutoscalerSettings {
        if (upAt <= downAt || roomAt <= downAt || upAfter.compareTo(downAfter) > 0) {
            throw new IllegalArgumentException("the autoscaler would flap: upAt=" + upAt + " roomAt=" + roomAt
                    + " downAt=" + downAt + " upAfter=" + upAfter + " downAfter=" + downAfter);
        }
    }

    /** Reads {@code spg99.lifecycle.autoscaler}. */
    public static AutoscalerSettings from(Config root) {
        Config config = root.getConfig("spg99.lifecycle.autoscaler");
        return new AutoscalerSettings(
                config.getDuration("up-after"),
                config.getDouble("up-at"),
                config.getDouble("room-at"),
                config.getDuration("down-after"),
                config.getDouble("down-at"),
                config.getDouble("misses-at"));
    }
}
