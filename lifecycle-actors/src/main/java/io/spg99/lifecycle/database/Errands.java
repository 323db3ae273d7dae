package io.spg99.lifecycle.database;

import io.spg99.lifecycle.model.Base;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/** How {@link Creation} and {@link Removal} ask through the Database actor: one question at a time, without an end of tries. */
interface Errands {

    /** The answer comes to {@code onAnswered} of whoever has asked. */
    <T> void ask(Supplier<CompletionStage<T>> port);

    /** The same, of the timeline's quorum. */
    void askQuorum(Base base, Function<ActorRef<QuorumReply>, QuorumCommand> command);

    /** What was tried in vain, works. */
    void progressed();

    /** Tried in vain: whoever has asked is told to {@code goOn} after a while. */
    void retry(String what, String reason);
}
