package io.spg99.safekeeper;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Keeps the timelines of other groups away from a Safekeeper. Every group has an {@code sk1}, so a proposer that reached
 * the wrong one would otherwise count its vote.
 */
public final class OtherGroups {

    private OtherGroups() {}

    /** Returns true, and answers the command if it expects an answer, when its timeline is not in {@code own}. */
    public static boolean refuse(SafekeeperCommand command, SafekeeperGroup own, SafekeeperId name) {
        SafekeeperGroup wanted = command.timeline().group();
        if (wanted.equals(own)) {
            return false;
        }
        String reason = "is in group %s, but the timeline belongs to group %s".formatted(own, wanted);
        // The full name of a replacement would make the proposer give up its own Safekeeper with this ID.
        replyTo(command)
                .ifPresent(sender -> sender.tell(new SafekeeperReply.Failed(name.seat(), command.timeline(), reason)));
        return true;
    }

    private static Optional<ActorRef<SafekeeperReply>> replyTo(SafekeeperCommand command) {
        return switch (command) {
            case SafekeeperCommand.Create create -> Optional.of(create.replyTo());
            case SafekeeperCommand.Restore restore -> Optional.of(restore.replyTo());
            case SafekeeperCommand.Promise promise -> Optional.of(promise.replyTo());
            case SafekeeperCommand.Establish establish -> Optional.of(establish.replyTo());
            case SafekeeperCommand.Attach attach -> Optional.of(attach.replyTo());
            case SafekeeperCommand.GetPosition get -> Optional.of(get.replyTo());
            case SafekeeperCommand.Detach detach -> Optional.of(detach.replyTo());
            case SafekeeperCommand.Delete delete -> Optional.of(delete.replyTo());
            case SafekeeperCommand.Private own -> Optional.empty();
            case SafekeeperCommand.QuorumPosition ignored -> Optional.empty();
            case SafekeeperCommand.Trim ignored -> Optional.empty();
        };
    }
}
