package io.spg99.gateway.server;

import io.spg99.gateway.wire.Effects;
import java.util.Locale;
import java.util.regex.Pattern;

/** What a client's statements may leave behind in a server connection, judged by their text. */
final class TransactionEffects {

    /** Matches what may be the name of a parameter that no module has defined, in linear time. */
    private static final Pattern CUSTOM_NAME =
            Pattern.compile("(?<![A-Za-z0-9_$])[A-Za-z_][A-Za-z0-9_$]*+(?:\\.[A-Za-z_][A-Za-z0-9_$]*+)++");

    /** Only so much of a message is searched for such names. */
    private static final int MAX_SEARCHED_BYTES = 65_536;

    private final SharedSessionData shared;

    /** The bits of {@link Effects} of the current transaction. */
    private int bits;
    /** The session has read currval or lastval outside a transaction block. This is never reset. */
    private boolean readsSequences;
    /** The session may have set parameters whose names did not fit into the pool's list. This is never reset. */
    private boolean namesLost;

    TransactionEffects(SharedSessionData shared) {
        this.shared = shared;
    }

    /** Whether the current transaction may have any of these {@link Effects}. */
    boolean any(int effects) {
        return (bits & effects) != 0;
    }

    boolean readsSequences() {
        return readsSequences;
    }

    boolean namesLost() {
        return namesLost;
    }

    void add(int effects) {
        bits |= effects;
    }

    void transactionEnded() {
        bits = 0;
    }

    /**
     * Collects the custom parameters that a statement may set. PostgreSQL does not list them, so a backend that does
     * not report its session has to be asked for each by name.
     */
    void collectCustomNames(int effects, RequestCursor message, int from) {
        if ((effects & Effects.ANY_SETTING) != 0 && !message.server().state().reports()) {
            CUSTOM_NAME
                    .matcher(message.string(from, Math.min(message.end(), from + MAX_SEARCHED_BYTES)))
                    .results()
                    .forEach(name -> namesLost |=
                            !shared.values().addCustomName(name.group().toLowerCase(Locale.ROOT)));
        }
    }

    /** A statement reads currval or lastval on a backend that does not report its session. */
    void sequenceRead(boolean beginsTransaction) {
        shared.markSequencesRead();
        readsSequences |= beginsTransaction;
    }
}
