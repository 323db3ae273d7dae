/**
 * Makes a process a member of the cluster. {@code MemberSystem} starts its ActorSystem. The other classes form the
 * cluster, watch the members and their clocks, replicate records among them, and make them stop in turn.
 */
@NullMarked
package io.spg99.server.member;

import org.jspecify.annotations.NullMarked;
