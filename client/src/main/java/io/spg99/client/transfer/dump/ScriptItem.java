package io.spg99.client.transfer.dump;

/** One part of an SQL script. */
public sealed interface ScriptItem permits DumpStatement, ScriptItem.Comment, ScriptItem.MetaCommand {

    /** A {@code --} comment between two statements. */
    record Comment(long line, String text) implements ScriptItem {}

    /**
     * A command for psql, such as {@code \connect shop}.
     *
     * @param name with its backslash
     */
    record MetaCommand(long line, String name, String arguments) implements ScriptItem {}
}
