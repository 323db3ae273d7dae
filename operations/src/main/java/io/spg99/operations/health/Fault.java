package io.spg99.operations.health;

import io.spg99.base.message.MessageBounds;
import io.spg99.control.cluster.Health.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Something that is wrong at one moment. {@link ProblemHistory} turns it into a problem.
 *
 * @param subject which disk, certificate or Safekeeper it concerns; it stays the same when the message changes
 */
public record Fault(Kind kind, @Nullable String node, String subject, String message, String fix) {

    /** One message between nodes carries all faults of a node. */
    private static final int TEXT_BYTES = 1500;

    public Fault {
        subject = MessageBounds.text(subject, TEXT_BYTES);
        message = MessageBounds.text(message, TEXT_BYTES);
        fix = MessageBounds.text(fix, TEXT_BYTES);
    }
}
