package io.spg99.compute.sibling;

import io.spg99.base.message.MessageBounds;
import java.util.List;
import java.util.Optional;

/**
 * The outcome of a {@link SiblingRequest}.
 *
 * @param message   the error or the notice that the session gets
 * @param databases the tenant's databases in the order of their names, if the request asked for them
 * @param roles     rows of {@code pg_roles} or clients as a JSON array, or as JSON whether a role has a privilege
 */
public record SiblingAnswer(Optional<Message> message, List<Sibling> databases, Optional<String> roles) {

    public static final SiblingAnswer DONE = new SiblingAnswer(Optional.empty(), List.of());

    /** An empty detail or hint is left out. */
    public record Message(String sqlState, String text, String detail, String hint) {

        private static final String SUCCESS = "00000";

        public Message {
            text = MessageBounds.text(text);
            detail = MessageBounds.text(detail);
            hint = MessageBounds.text(hint);
        }
    }

    /**
     * @param icuLocale the text of a {@code ServerLocale}
     * @param managed whether SQL may drop it, rename it and end its sessions
     * @param bytes what its present state takes in object storage
     * @param owner the role that owns it, unless that is the tenant's user or unknown
     */
    public record Sibling(
            String id,
            String name,
            Optional<String> icuLocale,
            boolean template,
            boolean allowsConnections,
            boolean managed,
            long bytes,
            Optional<String> owner) {

        /** The ID of a standard database that is listed before it exists. */
        public static final String NO_ID = "";
    }

    public SiblingAnswer {
        databases = List.copyOf(databases);
    }

    public SiblingAnswer(Optional<Message> message, List<Sibling> databases) {
        this(message, databases, Optional.empty());
    }

    public static SiblingAnswer of(Message message) {
        return new SiblingAnswer(Optional.of(message), List.of());
    }

    public static SiblingAnswer of(List<Sibling> databases) {
        return new SiblingAnswer(Optional.empty(), databases);
    }

    public static SiblingAnswer ofRoles(String json, Optional<String> notice) {
        return new SiblingAnswer(
                notice.map(text -> new Message(Message.SUCCESS, text, "", "")), List.of(), Optional.of(json));
    }

    public static SiblingAnswer notice(String text, String hint) {
        return of(new Message(Message.SUCCESS, text, "", hint));
    }

    public static SiblingAnswer error(String sqlState, String text, String hint) {
        return of(new Message(sqlState, text, "", hint));
    }
}
