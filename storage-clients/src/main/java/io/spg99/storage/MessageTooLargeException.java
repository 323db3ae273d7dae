package io.spg99.storage;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonValue;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Fails a request if it or its answer does not fit into a message between nodes. A repetition would not fit either. */
@JsonAutoDetect(fieldVisibility = JsonAutoDetect.Visibility.NONE, setterVisibility = JsonAutoDetect.Visibility.NONE)
@JsonIgnoreProperties({"cause", "stackTrace"}) // Jackson may not open the fields of Throwable.
public final class MessageTooLargeException extends IOException implements StorageMessage {

    private final String type;

    /** @param type the name of the message's class */
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public MessageTooLargeException(String type) {
        this.type = type;
    }

    /** Returns this exception if it is the failure or one of its causes. */
    public static Optional<MessageTooLargeException> in(@Nullable Throwable failure) {
        if (failure == null) {
            return Optional.empty();
        }
        return failure instanceof MessageTooLargeException found ? Optional.of(found) : in(failure.getCause());
    }

    @JsonValue
    public String type() {
        return type;
    }

    @Override
    public String getMessage() {
        return "the message " + type + " is too large to be sent to another node";
    }
}
