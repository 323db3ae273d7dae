package io.spg99.server.settings;

import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** What a node does. A node may have several roles; {@code dev} has all but the last. */
public enum NodeRole {
    /** Serves the HTTP API, and keeps the catalog. */
    CONTROL,
    /** Runs Database actors and their PostgreSQL servers. */
    COMPUTE,
    /** Accepts the clients' connections. */
    GATEWAY,
    /** Stores WAL. */
    SAFEKEEPER,
    /** Makes snapshots, and serves pages. */
    PAGESERVER,
    /** Runs PostgreSQL servers for Database actors that are on other nodes. */
    GENERATION;

    /** A node of a cluster may have these roles. The compute role includes {@link #GENERATION}. */
    public static final Set<NodeRole> OF_NODES =
            Collections.unmodifiableSet(EnumSet.complementOf(EnumSet.of(GENERATION)));

    /** Returns the roles of {@link #OF_NODES} whose words are among {@code words}. */
    public static Set<NodeRole> named(Collection<String> words) {
        return OF_NODES.stream()
                .filter(role -> words.contains(role.word()))
                .collect(Collectors.toCollection(() -> EnumSet.noneOf(NodeRole.class)));
    }

    /** The role's name in the cluster and on the command line. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
