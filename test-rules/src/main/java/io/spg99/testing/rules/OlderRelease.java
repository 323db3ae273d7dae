package io.spg99.testing.rules;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The test runs a release before the previous one. Of the scripts in {@code .ci}, only {@code release} runs it. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.SOURCE)
public @interface OlderRelease {}
