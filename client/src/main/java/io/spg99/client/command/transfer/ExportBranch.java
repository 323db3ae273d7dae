package io.spg99.client.command.transfer;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.history.BranchOrigin;
import io.spg99.client.command.history.TemporaryBranch;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.option.SettingOptions;
import io.spg99.client.postgres.AtExit;
import java.time.Duration;

/** The temporary branch that an export reads. It is deleted when the command ends, also by Ctrl-C. */
final class ExportBranch implements AutoCloseable {

    private final Call call;
    private final TemporaryBranch branch;
    private final AtExit atExit;

    /** Changes nothing yet, but fails if the key could not create and delete a branch. */
    ExportBranch(Call call) {
        this.call = call;
        this.branch = new TemporaryBranch(
                call, call.database(), "export", TemporaryBranch.Rights.require(call.api(), "an export"));
        this.atExit = new AtExit(branch::delete);
    }

    DatabaseName name() {
        return branch.name();
    }

    /** Returns the branch when it can be connected to. */
    Json create(MomentArgument moment, Duration renewal) {
        DatabaseName parent = call.database();
        Json body = SettingOptions.read(call)
                .with("from", BranchOrigin.from(call, parent, moment))
                .with("pool_mode", "session");
        try {
            return branch.create(body, renewal);
        } catch (Failure e) {
            throw branch.lackedRoom()
                    ? e.with("an export needs room for one temporary branch; 'spg99 pg_dump %s' needs none"
                            .formatted(parent))
                    : e;
        }
    }

    @Override
    public void close() {
        branch.delete();
        atExit.close();
    }
}
