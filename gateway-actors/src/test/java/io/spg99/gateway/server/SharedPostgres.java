package io.spg99.gateway.server;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * One PostgreSQL for all test classes of a run, started by the first that asks for it. The classes that are marked
 * {@link AsAnotherRole} share a second one.
 */
public final class SharedPostgres implements ParameterResolver {

    /** Closed by JUnit at the end of the run. */
    private static final class Running implements AutoCloseable {
        private final GatewayPostgres postgres;

        Running(boolean anotherOwner) {
            try {
                postgres = anotherOwner ? GatewayPostgres.ownedByAnotherRole() : new GatewayPostgres();
            } catch (Exception e) {
                throw new ParameterResolutionException("PostgreSQL does not start", e);
            }
        }

        @Override
        public void close() {
            try {
                postgres.stop();
            } catch (Exception e) {
                throw new IllegalStateException("PostgreSQL does not stop", e);
            }
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == GatewayPostgres.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        boolean anotherOwner = context.getRequiredTestClass().isAnnotationPresent(AsAnotherRole.class);
        return context.getRoot()
                .getStore(ExtensionContext.Namespace.create(SharedPostgres.class))
                .getOrComputeIfAbsent(anotherOwner, Running::new, Running.class)
                .postgres;
    }
}
