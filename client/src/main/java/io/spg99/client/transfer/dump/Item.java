package io.spg99.client.transfer.dump;

/** One part of an SQL script. */
public sealed interface Item permits Statement, Item.Comment, Item.MetaCommand {

    /** A {@code --} comment between two statements. */
    record Comment(long line, String text) implements Item {}

    /**
     * A command for psql, such as {@code \connect shop}.
     *
     * @param name with its backslash
     */
    record MetaCommand(long line, String name, String arguments) implements Item {}
}
