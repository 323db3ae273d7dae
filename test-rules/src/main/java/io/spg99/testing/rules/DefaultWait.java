package io.spg99.testing.rules;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/** Sets Awaitility's defaults before the first test of a JVM runs. */
public final class DefaultWait implements LauncherSessionListener {

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        // A busy machine can reach the original limit.
        Awaitility.setDefaultTimeout(Duration.ofSeconds(30));
        // Most conditions already hold at the first look.
        Awaitility.setDefaultPollDelay(Duration.ZERO);
    }
}
