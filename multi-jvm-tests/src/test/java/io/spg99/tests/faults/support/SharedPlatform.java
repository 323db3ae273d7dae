package io.spg99.tests.faults.support;

import io.spg99.tests.support.SharedFixture;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives test classes one {@link FaultPlatform}, because four JVMs take seconds to start. Each test creates its own databases,
 * and its faults are undone after it.
 */
public final class SharedPlatform implements ParameterResolver, AfterEachCallback, AfterAllCallback {

    public static final SharedFixture<?> PLATFORMS = new SharedFixture<>(FaultPlatform::start);

    /** The classes take this lock, because two cores are too few for a second platform of this size. */
    public static final String LOCK = "shared platform";

    private static FaultPlatform platform(ExtensionContext context) {
        return (FaultPlatform) PLATFORMS.of(context.getRequiredTestClass());
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == FaultPlatform.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return platform(context);
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        platform(context).restore();
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        PLATFORMS.finished(context.getRequiredTestClass());
    }
}
