package io.spg99.tests.support;

import io.spg99.tests.deployment.PackageIT;
import io.spg99.tests.faults.support.SharedPlatform;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/** Orders the test classes by the {@link SharedFixture} that they use, and counts them for it. */
public final class SharedFixtures implements ClassOrderer, TestExecutionListener {

    /**
     * One of JUnit's workers takes classes from the end of the list, and the others from its start. The classes of
     * {@link SharedPlatform} must run one at a time, so they come last and no worker waits for their lock. The short
     * classes of {@link SharedDev} are in the middle, where the workers meet, so that all finish together.
     * {@link PackageIT} comes first, because it can run while the other classes wait for the class archive.
     */
    @Override
    public void orderClasses(ClassOrdererContext context) {
        context.getClassDescriptors()
                .sort(Comparator.comparing(
                        tests -> tests.getTestClass(),
                        Comparator.<Class<?>, Boolean>comparing(type -> uses(type, SharedPlatform.class))
                                .thenComparing(type -> uses(type, SharedDev.class))
                                .thenComparing(type -> type != PackageIT.class)
                                .thenComparing(Class::getSimpleName)));
    }

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        for (TestIdentifier engine : plan.getRoots()) {
            for (TestIdentifier tests : plan.getChildren(engine)) {
                if (tests.getSource().orElse(null) instanceof ClassSource source) {
                    expect(source.getJavaClass());
                }
            }
        }
    }

    private static void expect(Class<?> testClass) {
        if (uses(testClass, SharedDev.class)) {
            SharedDev.PLATFORMS.expectClass();
        }
        if (uses(testClass, SharedPlatform.class)) {
            SharedPlatform.PLATFORMS.expectClass();
        }
    }

    private static boolean uses(Class<?> testClass, Class<?> extension) {
        return Stream.of(testClass.getAnnotationsByType(ExtendWith.class))
                .anyMatch(extended -> List.of(extended.value()).contains(extension));
    }
}
