package io.spg99.testing.rules;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * The test runs with {@code -Plong}, and in those CI runs that select its share. It must also have the tag of that
 * share, such as {@code @Tag("share-3")}. CONTRIBUTING.md explains the shares.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("long")
public @interface LongRunning {}
