package io.spg99.testrules;

import java.util.List;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Makes {@link WaitLimits#HANG} the default limit of Awaitility and of Pekko's test kit, before the first test of a JVM
 * runs. A busy machine can reach their own defaults.
 */
public final class DefaultWait implements LauncherSessionListener {

    /** The limit of {@code expectNoMessage} is not among them, because each such wait lasts until its limit. */
    private static final List<String> TEST_KIT_LIMITS =
            List.of("single-expect-default", "default-timeout", "system-shutdown-default", "filter-leeway");

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        Awaitility.setDefaultTimeout(WaitLimits.HANG);
        // System properties also reach a test kit that has settings of its own, which reads no application-test.conf.
        for (String limit : TEST_KIT_LIMITS) {
            System.setProperty("pekko.actor.testkit.typed." + limit, WaitLimits.HANG_SECONDS + "s");
        }
    }
}
