package io.spg99.client.mcp;

/** What the agent may change. Each level includes the earlier ones, and the API key limits all of them. */
public enum AgentAccess {
    READ_ONLY("This server is read-only. The user can restart it with --allow-branches or --allow-writes."),
    BRANCHES(
            "You can change only the branches that you create here. Test a change of the schema with try_migration, and show the user its diff."),
    WRITES(
            "To change a schema, call try_migration, check the branch, show the user the diff, and call apply_migration when the user agrees.");

    private final String instructions;

    AgentAccess(String instructions) {
        this.instructions = instructions;
    }

    String instructions() {
        return instructions;
    }

    boolean includes(AgentAccess other) {
        return compareTo(other) >= 0;
    }
}
