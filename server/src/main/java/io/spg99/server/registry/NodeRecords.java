package io.spg99.server.registry;

import io.spg99.server.member.Presence;
import io.spg99.server.member.Presence.Stage;
import io.spg99.server.member.SeenMember;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the cluster remembers of its nodes, by name. Every node has a copy, and copies that are merged with each other
 * become equal. A removed node keeps its entry, so that an old copy cannot bring it back. Times are milliseconds of the
 * epoch.
 */
record NodeRecords(Map<String, Entry> nodes) {

    static final NodeRecords EMPTY = new NodeRecords(Map.of());

    /** @param drainChanged when an operator last changed {@code drained}, or 0; it rises even if a clock goes back */
    record Entry(Presence presence, boolean drained, long drainChanged) {

        private static final Comparator<Entry> DRAINS =
                Comparator.comparingLong(Entry::drainChanged).thenComparing(Entry::drained);

        private Entry merge(Entry other) {
            return (DRAINS.compare(this, other) >= 0 ? this : other).with(presence.merge(other.presence));
        }

        private Entry with(Presence next) {
            return new Entry(next, drained, drainChanged);
        }

        private Entry withDrained(boolean value, long now) {
            return new Entry(presence, value, Math.max(now, drainChanged + 1));
        }
    }

    NodeRecords {
        nodes = Collections.unmodifiableMap(new TreeMap<>(nodes));
    }

    static NodeRecords of(Stream<Map.Entry<String, Entry>> entries) {
        return new NodeRecords(entries.collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
    }

    Optional<Entry> find(String name) {
        return Optional.ofNullable(nodes.get(name));
    }

    boolean drained(String name) {
        return find(name).filter(Entry::drained).isPresent();
    }

    /** Equal copies have the same digest in every JVM, which {@link #hashCode} does not promise. */
    int digest() {
        return toString().hashCode();
    }

    NodeRecords merge(NodeRecords other) {
        Map<String, Entry> merged = new TreeMap<>(nodes);
        other.nodes.forEach((name, entry) -> merged.merge(name, entry, Entry::merge));
        return new NodeRecords(merged);
    }

    /** Notes a change of a member. The end of an earlier run says nothing about the run that has replaced it. */
    NodeRecords seen(SeenMember member, long now) {
        if (!member.named()) {
            return this;
        }
        if (!member.stage().running()) {
            return changePresence(member.name(), run -> run.uid() == member.uid() ? run.ended(now) : run);
        }
        return nodes.containsKey(member.name())
                ? changePresence(member.name(), run -> run.seen(member, now))
                : with(member.name(), new Entry(Presence.of(member, now, now), false, 0));
    }

    /** The names whose entries contradict the members, as after a full shutdown or a network partition. */
    Set<String> contradicting(Collection<SeenMember> members) {
        return nodes.keySet().stream()
                .filter(name -> find(name)
                        .map(Entry::presence)
                        .filter(run -> !run.equals(corrected(name, run, members, 0)))
                        .isPresent())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Makes the entry agree with the members. */
    NodeRecords corrected(String name, Collection<SeenMember> members, long now) {
        return changePresence(name, run -> corrected(name, run, members, now));
    }

    private static Presence corrected(String name, Presence run, Collection<SeenMember> members, long now) {
        List<SeenMember> named = members.stream()
                .filter(member -> member.named() && member.name().equals(name))
                .toList();
        return named.stream()
                .filter(member -> member.uid() == run.uid())
                .findFirst()
                .or(() -> named.stream().min(Comparator.comparingLong(SeenMember::uid)))
                .map(member -> run.corrected(member, now))
                .orElseGet(() -> run.ended(now));
    }

    NodeRecords withDrained(String name, boolean value, long now) {
        return change(name, entry -> entry.drained() == value ? entry : entry.withDrained(value, now));
    }

    /** A machine that later joins under the same name is not drained. */
    NodeRecords removed(String name, long now) {
        return change(name, entry -> entry.withDrained(false, now))
                .changePresence(name, run -> run.advance(Stage.REMOVED, now));
    }

    /** The addresses of removed nodes, unless another node has taken them over. */
    Set<String> removedAddresses() {
        Set<String> removed = new HashSet<>();
        Set<String> used = new HashSet<>();
        for (Entry entry : nodes.values()) {
            Presence run = entry.presence();
            (run.stage() == Stage.REMOVED ? removed : used).add(run.facts().address());
        }
        removed.removeAll(used);
        return removed;
    }

    private NodeRecords changePresence(String name, UnaryOperator<Presence> change) {
        return change(name, entry -> entry.with(change.apply(entry.presence())));
    }

    private NodeRecords change(String name, UnaryOperator<Entry> change) {
        return find(name).map(entry -> with(name, change.apply(entry))).orElse(this);
    }

    private NodeRecords with(String name, Entry entry) {
        Map<String, Entry> changed = new TreeMap<>(nodes);
        changed.put(name, entry);
        return new NodeRecords(changed);
    }
}
