/**
 * Holds what the roles of one node share: its ActorSystem, threads, metrics, object storage and PostgreSQL's programs.
 * Each role gets them through {@code NodeContext}.
 */
@NullMarked
package io.spg99.server.resource;

import org.jspecify.annotations.NullMarked;
