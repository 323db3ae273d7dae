package io.spg99.gateway.session;

import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The prepared statements of the extended protocol that one server connection has. */
public final class StatementCopies {

    /** The named statements. The one that was used least recently comes first. */
    private final LinkedHashMap<ServerStatement, StatementCopy> named = new LinkedHashMap<>(16, 0.75f, true);

    private @Nullable ClientStatement unnamed;

    public boolean hasUnnamed(ClientStatement statement) {
        return unnamed == statement;
    }

    public void rememberUnnamed(ClientStatement statement) {
        unnamed = statement;
    }

    public void forgetUnnamed() {
        unnamed = null;
    }

    /** An uncarried statement pins its session to the connection that has it. */
    public boolean has(ServerStatement statement) {
        return !statement.carried() || named.get(statement) != null;
    }

    /** Returns null if the statement is missing here, and for an unnamed or uncarried statement. */
    public @Nullable StatementCopy copyOf(ServerStatement statement) {
        return named.get(statement);
    }

    /** An uncarried statement is not listed, because it must never be closed to make room. */
    public void remember(StatementCopy copy) {
        if (copy.statement.carried()) {
            named.put(copy.statement, copy);
        }
    }

    public void forget(ServerStatement statement) {
        named.remove(statement);
    }

    public void forgetNamedExcept(Set<ServerStatement> kept) {
        named.keySet().retainAll(kept);
    }

    /** Returns the least recently used statement, if more than the limit are prepared. */
    public Optional<ServerStatement> eldestBeyond(int limit) {
        return named.size() > limit ? Optional.of(named.keySet().iterator().next()) : Optional.empty();
    }
}
