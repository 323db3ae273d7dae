package io.spg99.gateway.server;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Runs the tests that a class inherits on a database whose owner is not the role that the clients log in as. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@interface AsAnotherRole {}
