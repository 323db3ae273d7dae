package io.spg99.storage.quorum;

import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Position;
import io.spg99.storage.safekeeper.SafekeeperReply.Promised;
import io.spg99.storage.safekeeper.WalSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The acceptors of one timeline. This class counts their votes. Its lists and maps are in the order of the seats. */
final class Acceptors {

    private final Map<SafekeeperId, Acceptor> bySeat = new TreeMap<>();

    Acceptor get(SafekeeperId seat) {
        return bySeat.computeIfAbsent(seat, Acceptor::new);
    }

    void forEach(Consumer<Acceptor> action) {
        bySeat.values().forEach(action);
    }

    int count(Predicate<Acceptor> condition) {
        return (int) bySeat.values().stream().filter(condition).count();
    }

    boolean any(Predicate<Acceptor> condition) {
        return count(condition) > 0;
    }

    /** Whether the condition holds for a majority. */
    boolean quorum(Predicate<Acceptor> condition) {
        return count(condition) >= SafekeeperId.QUORUM;
    }

    boolean all(Predicate<Acceptor> condition) {
        return count(condition) == SafekeeperId.ALL.size();
    }

    /** The seats for which the condition holds, in no particular order. */
    Set<SafekeeperId> seats(Predicate<Acceptor> condition) {
        return bySeat.values().stream().filter(condition).map(Acceptor::seat).collect(Collectors.toSet());
    }

    /** The values that are known. */
    <T> Map<SafekeeperId, T> known(Function<Acceptor, @Nullable T> value) {
        Map<SafekeeperId, T> known = new TreeMap<>();
        bySeat.forEach((seat, acceptor) -> {
            T its = value.apply(acceptor);
            if (its != null) {
                known.put(seat, its);
            }
        });
        return known;
    }

    List<Promised> promises() {
        return List.copyOf(known(Acceptor::promise).values());
    }

    List<Position> positions() {
        return List.copyOf(known(Acceptor::position).values());
    }

    /** The WAL servers of the acceptors for which the condition holds. The preferred ones come first. */
    List<WalSource> sources(Predicate<Acceptor> condition, Predicate<Acceptor> preferred) {
        return bySeat.values().stream()
                .filter(acceptor -> acceptor.source() != null && condition.test(acceptor))
                .sorted(Comparator.comparing(acceptor -> !preferred.test(acceptor)))
                .map(acceptor -> Objects.requireNonNull(acceptor.source()))
                .toList();
    }
}
