package io.spg99.storage.agent;

import io.spg99.base.message.MessageBounds;
import java.util.regex.Pattern;

/**
 * What an upgrade or a change of build does to one object of a database. No field has control characters.
 *
 * @param kind the name of a {@link BuildEffects.Kind}, in lower case
 * @param message sentences that say what happens, and what to do
 */
public record BuildEffect(String kind, String name, String message) {

    private static final int NAME_BYTES = 150;
    private static final int MESSAGE_BYTES = 500;

    private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

    public BuildEffect {
        name = MessageBounds.text(CONTROL.matcher(name).replaceAll(" "), NAME_BYTES);
        message = MessageBounds.text(CONTROL.matcher(message).replaceAll(" "), MESSAGE_BYTES);
    }

    /** Returns false if the effect only makes the operation longer, so that its record need not keep it. */
    public boolean lasts() {
        return !kind.equals(BuildEffects.Kind.REBUILT_INDEX.word());
    }
}
