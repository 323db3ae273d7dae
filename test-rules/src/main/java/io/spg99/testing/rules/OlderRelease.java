package io.spg99.testing.rules;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The test runs a release before the previous one. CI builds those releases only if it has chosen such a test. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.SOURCE)
public @interface OlderRelease {}
