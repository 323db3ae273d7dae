package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** The tools that create or change something. */
final class WriteTools {

    private static final ToolParameter TRANSACTION = ToolParameter.flag(
            "transaction", "Run all statements in one transaction. Default: true. CONCURRENTLY and VACUUM need false.");

    private static final ToolParameter BRANCH = ToolParameter.text(
                    "branch", "TENANT/BRANCH, as the answer that created it says.")
            .required();

    private final AgentAccess access;
    private final AgentScripts scripts;
    private final AgentBranches branches;
    private final MigrationTrials migrations;

    WriteTools(JsonApi api, AgentScripts scripts, AgentAccess access) {
        this.access = access;
        this.scripts = scripts;
        this.branches = new AgentBranches(api);
        this.migrations = new MigrationTrials(api, scripts, branches);
    }

    List<Tool> all() {
        return List.of(
                new Tool(
                        "create_branch",
                        AgentAccess.BRANCHES,
                        "Create a writable copy of a database, as it is now or was earlier. It takes seconds at any size.",
                        List.of(
                                NamedDatabase.PARAMETER,
                                ToolParameter.text("name", "The name of the branch.")
                                        .required(),
                                ToolParameter.moment("at", "The moment to copy"),
                                ToolParameter.flag("schema_only", "Copy the schema without rows."),
                                ToolParameter.text(
                                        "expires_at",
                                        "When it is deleted: a time with its zone, or a duration. Default: 24h.")),
                        this::createBranch),
                new Tool(
                        "delete_branch",
                        AgentAccess.BRANCHES,
                        "Delete a branch that create_branch or try_migration has created here.",
                        List.of(BRANCH),
                        this::deleteBranch),
                new Tool(
                        "write_sql",
                        AgentAccess.BRANCHES,
                        "Run SQL that changes data. " + access.instructions(),
                        List.of(NamedDatabase.PARAMETER, AgentScripts.SQL, TRANSACTION),
                        this::writeSql),
                new Tool(
                        "try_migration",
                        AgentAccess.BRANCHES,
                        "Run a migration on a new branch, and show the schema diff. The database itself does not change.",
                        List.of(NamedDatabase.PARAMETER, AgentScripts.SQL, TRANSACTION),
                        this::tryMigration),
                new Tool(
                        "apply_migration",
                        AgentAccess.WRITES,
                        "Set a restore point, run the SQL of try_migration on the database itself, and delete the branch.",
                        List.of(BRANCH),
                        arguments -> migrations.apply(branch(arguments))),
                new Tool(
                        "create_restore_point",
                        AgentAccess.WRITES,
                        "Name the current state of a database, so that the user can return to it for seven days.",
                        List.of(
                                NamedDatabase.PARAMETER,
                                ToolParameter.text("name", "Such as before_cleanup.")
                                        .required()),
                        this::createRestorePoint));
    }

    private static NamedDatabase branch(JsonNode arguments) {
        return NamedDatabase.parse(arguments.path(BRANCH.name()).asText());
    }

    private static boolean inTransaction(JsonNode arguments) {
        return arguments.path(TRANSACTION.name()).asBoolean(true);
    }

    private ObjectNode createBranch(JsonNode arguments) {
        NamedDatabase parent = NamedDatabase.in(arguments);
        return branches.create(parent, parent.sibling(arguments.path("name").asText()), arguments);
    }

    private ObjectNode deleteBranch(JsonNode arguments) {
        NamedDatabase branch = branch(arguments);
        migrations.forget(branch);
        return JsonApi.object().put("deleted", branch.toString()).setAll(branches.delete(branch));
    }

    private ObjectNode writeSql(JsonNode arguments) {
        NamedDatabase database = NamedDatabase.in(arguments);
        if (!access.includes(AgentAccess.WRITES)) {
            branches.requireOwn(database, "call create_branch, or ask the user to restart it with --allow-writes");
        }
        return scripts.write(database, arguments.path("sql").asText(), inTransaction(arguments));
    }

    private ObjectNode tryMigration(JsonNode arguments) {
        return migrations.tryOnBranch(
                NamedDatabase.in(arguments), arguments.path("sql").asText(), inTransaction(arguments));
    }

    private ObjectNode createRestorePoint(JsonNode arguments) {
        return migrations.createRestorePoint(
                NamedDatabase.in(arguments), arguments.path("name").asText());
    }
}
