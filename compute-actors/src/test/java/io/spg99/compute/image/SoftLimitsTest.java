package io.spg99.compute.image;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.Test;

class SoftLimitsTest {

    private static SoftLimits with(String settings) {
        return SoftLimits.from(ConfigFactory.parseString(settings)
                .withFallback(ConfigFactory.defaultReference())
                .resolve());
    }

    @Test
    void aLimitThatAnOperatorHasSetIsHardEvenIfItEqualsTheDefault() {
        SoftLimits limits = with("spg99.compute.profiles { L1.cache-limit = 2GiB, L2.cpus = 3 }");
        assertFalse(limits.includes("L1", 2L << 30));
        assertTrue(limits.includes("L2", 4L << 30));
        assertFalse(limits.includes("L2", 1L << 30), "it was set on the node that sent the profile");
    }

    @Test
    void theSettingMakesEveryLimitAShare() {
        assertTrue(with("spg99.compute { soft-cache-limits = true, profiles.L1.cache-limit = 1GiB }")
                .includes("L1", 1L << 30));
    }
}
