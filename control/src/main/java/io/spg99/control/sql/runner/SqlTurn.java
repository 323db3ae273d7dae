package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.spg99.pgwire.ClientMessages;
import java.util.List;

/**
 * Statements that are sent together, and the messages that run them. Outside a transaction block, Sync is the request
 * to commit. A statement that may return rows is therefore sent without it, and gets it when its result is known to
 * fit. Any other statement has its Sync at once, which saves a round trip.
 */
final class SqlTurn {

    /** SQL cannot refer to the unnamed portal, and MOVE must. */
    private static final String LIMITED_PORTAL = "spg99_rows";

    private final List<SqlStatement> statements;
    private final List<TransactionEffect> kinds;
    private final boolean inBlock;
    private final int maxRows;

    /** @param inBlock whether a transaction block is open when the turn begins */
    SqlTurn(List<SqlStatement> statements, boolean inBlock, int maxRows) {
        this.statements = statements;
        this.kinds = statements.stream()
                .map(statement -> TransactionEffect.of(statement.text()))
                .toList();
        this.inBlock = inBlock;
        this.maxRows = holdsSync() ? maxRows : 0;
    }

    SqlStatement statement(int index) {
        return statements.get(Math.min(index, statements.size() - 1));
    }

    TransactionEffect kind(int index) {
        return kinds.get(index);
    }

    boolean inBlock() {
        return inBlock;
    }

    boolean holdsSync() {
        return kinds.size() == 1 && kinds.getFirst().mayReturnRows();
    }

    /** Whether PostgreSQL commits once it has all messages of the turn, up to its Sync. */
    boolean commits() {
        return inBlock ? kinds.getLast().makesDurable() : kinds.getFirst().control() != TransactionEffect.Control.BEGIN;
    }

    /** Whether a part of the work can be committed without a Sync. */
    boolean commitsByItself() {
        return !inBlock && kinds.getFirst().commitsByItself();
    }

    void start(ByteBuf out) {
        String portal = maxRows > 0 ? LIMITED_PORTAL : "";
        statements.forEach(next -> ClientMessages.statement(out, portal, next.text(), next.parameters(), maxRows));
        if (holdsSync()) {
            ClientMessages.flush(out);
        } else {
            ClientMessages.sync(out);
        }
    }

    /**
     * Runs the statement to its end without sending the remaining rows. MOVE reports how many there were, and the
     * Execute that finds none left reports the statement's own command tag.
     */
    void skipRemainingRows(ByteBuf out) {
        ClientMessages.statement(out, "", "MOVE ALL IN " + LIMITED_PORTAL, List.of(), 0);
        ClientMessages.execute(out, LIMITED_PORTAL, 0);
        ClientMessages.flush(out);
    }

    /** Sends the Sync that was held back. */
    void finish(ByteBuf out) {
        if (maxRows > 0) {
            ClientMessages.closePortal(out, LIMITED_PORTAL);
        }
        ClientMessages.sync(out);
    }

    /** BEGIN adopts an implicit transaction. Without it ROLLBACK would leave a warning in the database's log. */
    static void rollBack(ByteBuf out, boolean inBlock) {
        if (!inBlock) {
            ClientMessages.statement(out, "", "BEGIN", List.of(), 0);
        }
        ClientMessages.statement(out, "", "ROLLBACK", List.of(), 0);
        ClientMessages.sync(out);
    }
}
