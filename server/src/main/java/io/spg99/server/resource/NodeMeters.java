package io.spg99.server.resource;

import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmHeapPressureMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;

/**
 * The registry of a node's metrics. It adds those of the JVM at the first scrape, because loading the JVM's management
 * classes would slow the start of the node.
 */
final class NodeMeters extends PrometheusMeterRegistry {

    /** These close the listeners of the garbage collector. The list is empty until the first scrape. */
    private List<Runnable> closers = List.of();

    NodeMeters() {
        super(PrometheusConfig.DEFAULT);
    }

    @Override
    public String scrape() {
        bindJvm();
        return super.scrape();
    }

    private synchronized void bindJvm() {
        if (!closers.isEmpty() || isClosed()) {
            return;
        }
        JvmGcMetrics collections = new JvmGcMetrics();
        JvmHeapPressureMetrics pressure = new JvmHeapPressureMetrics();
        closers = List.of(collections::close, pressure::close);
        List.of(
                        collections,
                        pressure,
                        new JvmMemoryMetrics(),
                        new JvmThreadMetrics(),
                        new ProcessorMetrics(),
                        new FileDescriptorMetrics(),
                        new UptimeMetrics())
                .forEach(binder -> binder.bindTo(this));
    }

    @Override
    public synchronized void close() {
        closers.forEach(Runnable::run);
        super.close();
    }
}
