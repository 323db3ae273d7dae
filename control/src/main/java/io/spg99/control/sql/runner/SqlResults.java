package io.spg99.control.sql.runner;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.pekko.util.ByteString;

/** The results of a request's statements, each with what became of the statement's transaction. */
final class SqlResults {

    enum Outcome {
        /** The transaction has not ended. No result of an answer has this outcome. */
        OPEN,
        COMMITTED,
        /** PREPARE TRANSACTION has left the decision to a later statement. */
        PREPARED,
        ROLLED_BACK,
        UNKNOWN
    }

    /** @param results how many results there were when it was set */
    private record Savepoint(String name, int results) {}

    private final List<ByteString> json = new ArrayList<>();
    private final List<Outcome> outcomes = new ArrayList<>();
    private final List<Savepoint> savepoints = new ArrayList<>();

    /** The first result of the transaction that is open. */
    private int transactionStart;

    boolean isEmpty() {
        return json.isEmpty();
    }

    /** Whether a statement has run in a transaction that has not ended. */
    boolean anyOpen() {
        return transactionStart < json.size();
    }

    /** Adds the result, a JSON object, of a statement that has succeeded. */
    void add(TransactionEffect kind, ByteString result) {
        if (kind.control() == TransactionEffect.Control.ROLLBACK) {
            endTransaction(Outcome.ROLLED_BACK);
        } else if (kind.control() == TransactionEffect.Control.ROLLBACK_TO && !savepoints.isEmpty()) {
            int target = find(kind.savepoint());
            settle(savepoints.get(target).results(), Outcome.ROLLED_BACK);
            savepoints.subList(target + 1, savepoints.size()).clear();
        }
        json.add(result);
        outcomes.add(Outcome.OPEN);
        switch (kind.control()) {
            // A ROLLBACK itself has taken effect.
            case COMMIT, ROLLBACK -> endTransaction(Outcome.COMMITTED);
            case PREPARE -> endTransaction(Outcome.PREPARED);
            case SAVEPOINT -> savepoints.add(new Savepoint(kind.savepoint(), json.size()));
            case RELEASE ->
                savepoints.subList(find(kind.savepoint()), savepoints.size()).clear();
            case NONE, BEGIN, ROLLBACK_TO -> {}
        }
    }

    void endTransaction(Outcome outcome) {
        settle(transactionStart, outcome);
        transactionStart = json.size();
        savepoints.clear();
    }

    private void settle(int from, Outcome outcome) {
        outcomes.subList(from, outcomes.size()).replaceAll(before -> before == Outcome.OPEN ? outcome : before);
    }

    /** PostgreSQL has found the savepoint. If its name was spelled in a way not known here, the newest is taken. */
    private int find(String name) {
        for (int i = savepoints.size() - 1; i >= 0; i--) {
            if (savepoints.get(i).name().equals(name)) {
                return i;
            }
        }
        return Math.max(0, savepoints.size() - 1);
    }

    /** @param labelsAll whether committed results get the field {@code outcome} too */
    List<ByteString> json(boolean labelsAll) {
        List<ByteString> labelled = new ArrayList<>();
        for (int i = 0; i < json.size(); i++) {
            Outcome outcome = outcomes.get(i);
            String field = ",\"outcome\":\"" + outcome.name().toLowerCase(Locale.ROOT) + "\"}";
            labelled.add(
                    labelsAll || outcome != Outcome.COMMITTED
                            ? json.get(i).dropRight(1).concat(ByteString.fromString(field))
                            : json.get(i));
        }
        return labelled;
    }
}
