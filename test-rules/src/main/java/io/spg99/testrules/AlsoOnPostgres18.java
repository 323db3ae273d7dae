package io.spg99.testrules;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * {@code -Pall} and {@code -Plong} run this unit test of a C library a second time, on PostgreSQL 18. Its module must set
 * the property {@code postgres-18.tests.phase}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("postgres-18")
@ExtendWith(AlsoOnPostgres18.IfInstalled.class)
public @interface AlsoOnPostgres18 {

    /** Skips the second run on a machine that lacks this version. */
    final class IfInstalled implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            boolean missing = "18".equals(System.getProperty("spg99.test.postgres"))
                    && !Files.isDirectory(Path.of(System.getProperty("spg99.tools"), "postgres-18"));
            return missing
                    ? ConditionEvaluationResult.disabled("PostgreSQL 18 is not installed: run .ci/install")
                    : ConditionEvaluationResult.enabled("the chosen PostgreSQL is installed");
        }
    }
}
