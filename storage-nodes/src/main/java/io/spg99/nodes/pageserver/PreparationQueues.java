package io.spg99.nodes.pageserver;

import io.spg99.storage.history.SealRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/**
 * Shares the threads for masked and schema-only branches among the tenants. A script can take minutes, so one tenant
 * gets only some of them.
 */
final class PreparationQueues {

    /** @param waiting the tasks that were not handed to the threads yet */
    private record Tenant(int started, Deque<Runnable> waiting) {}

    private final ExecutorService threads;
    private final int perTenant;

    /** Only the tenants that have work. */
    private final Map<String, Tenant> tenants = new HashMap<>();

    PreparationQueues(ExecutorService threads, int perTenant) {
        this.threads = threads;
        this.perTenant = perTenant;
    }

    Executor of(String tenant) {
        return task -> add(tenant, task);
    }

    private synchronized void add(String name, Runnable task) {
        Tenant tenant = tenants.getOrDefault(name, new Tenant(0, new ArrayDeque<>()));
        if (tenant.started() < perTenant) {
            start(name, task);
            tenants.put(name, new Tenant(tenant.started() + 1, tenant.waiting()));
        } else {
            tenant.waiting().add(task);
        }
    }

    private void start(String name, Runnable task) {
        threads.execute(() -> {
            try {
                task.run();
            } finally {
                onEnded(name);
            }
        });
    }

    /** The tenant's next task goes behind those that other tenants have started meanwhile. */
    private synchronized void onEnded(String name) {
        Tenant tenant = Objects.requireNonNull(tenants.get(name));
        if (!tenant.waiting().isEmpty() && !threads.isShutdown()) {
            start(name, tenant.waiting().remove());
        } else if (tenant.started() > 1) {
            tenants.put(name, new Tenant(tenant.started() - 1, tenant.waiting()));
        } else {
            tenants.remove(name);
        }
    }

    /** Whether the seal is a branch that runs a tenant's code: a script, or the functions of indexes on another build. */
    static boolean takes(SealRequest request) {
        return request.prepare().isPresent()
                || (request.build().isPresent() && request.contents().isBranch());
    }
}
