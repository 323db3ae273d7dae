package io.spg99.client.command;

import java.util.List;
import java.util.Map;

/** The words that other programs use for our commands. A search for similar spellings would not find them. */
final class UsualGuesses {

    /** What a first word may mean. */
    private static final Map<String, List<String>> COMMANDS = Map.ofEntries(
            Map.entry("database", List.of("db")),
            Map.entry("databases", List.of("db list")),
            Map.entry("dbs", List.of("db list")),
            Map.entry("ls", List.of("db list")),
            Map.entry("branch", List.of("db branch", "db history")),
            Map.entry("branches", List.of("db history", "db branch")),
            Map.entry("project", List.of("tenant")),
            Map.entry("projects", List.of("tenant list")),
            Map.entry("connection-string", List.of("dsn")),
            Map.entry("url", List.of("dsn")),
            Map.entry("uri", List.of("dsn")),
            Map.entry("connect", List.of("psql")),
            Map.entry("shell", List.of("psql")),
            Map.entry("sql", List.of("psql")),
            Map.entry("role", List.of("psql TENANT/DB -c \"\\du\"")),
            Map.entry("roles", List.of("psql TENANT/DB -c \"\\du\"")),
            Map.entry("users", List.of("psql TENANT/DB -c \"\\du\"")),
            Map.entry("dump", List.of("db export", "pg_dump")),
            Map.entry("migrate", List.of("each")),
            Map.entry("health", List.of("status")),
            Map.entry("ps", List.of("top")),
            Map.entry("auth", List.of("login")),
            Map.entry("whoami", List.of("profile show")),
            Map.entry("ui", List.of("console")),
            Map.entry("open", List.of("console")),
            Map.entry("dashboard", List.of("console")),
            Map.entry("up", List.of("dev")),
            Map.entry("serve", List.of("dev")));

    /** What a second word may mean. Only those that its group has are offered. */
    private static final Map<String, List<String>> VERBS = Map.ofEntries(
            Map.entry("rm", List.of("delete", "remove", "revoke")),
            Map.entry("remove", List.of("delete", "revoke")),
            Map.entry("delete", List.of("remove", "revoke")),
            Map.entry("drop", List.of("delete")),
            Map.entry("destroy", List.of("delete")),
            Map.entry("new", List.of("create")),
            Map.entry("add", List.of("create")),
            Map.entry("get", List.of("show")),
            Map.entry("info", List.of("show")),
            Map.entry("describe", List.of("show")),
            Map.entry("status", List.of("show")),
            Map.entry("update", List.of("set")),
            Map.entry("edit", List.of("set")),
            Map.entry("wake", List.of("start")),
            Map.entry("resume", List.of("start")),
            Map.entry("sleep", List.of("stop")),
            Map.entry("suspend", List.of("stop")),
            Map.entry("pause", List.of("stop")),
            Map.entry("resize", List.of("scale")),
            Map.entry("clone", List.of("branch")),
            Map.entry("copy", List.of("branch")),
            Map.entry("fork", List.of("branch")),
            Map.entry("dump", List.of("export")));

    private UsualGuesses() {}

    static List<String> commands(String word) {
        return COMMANDS.getOrDefault(word, List.of());
    }

    static List<String> verbs(String word) {
        return VERBS.getOrDefault(word, List.of());
    }

    static List<String> options(String word) {
        return switch (word) {
            case "--format" -> List.of("--output");
            case "--force", "--confirm" -> List.of("--yes");
            case "--tail", "--lines", "-n" -> List.of("--limit");
            default -> List.of();
        };
    }
}
