package io.spg99.compute.testing;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.image.BaseImages;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testsupport.TestCa;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** Object storage, base images and certificates, set up once for all tests of this JVM. */
public final class TestPlatform {

    private static final TestPlatform SHARED = new TestPlatform();

    private final TestServers servers = TestServers.shared();
    private final ObjectStore objects;
    private final BaseImages images;
    private final BaseImages bundledImages;
    private final TlsIdentity compute;
    private final TlsIdentity safekeeper;
    private final TlsIdentity gateway;

    public static TestPlatform shared() {
        return SHARED;
    }

    private TestPlatform() {
        try {
            Path root = servers.directory("platform");
            objects = new LocalObjectStore(root.resolve("objects"));
            images = new BaseImages(servers.binaries(), servers.user(), objects, root.resolve("images"));
            bundledImages = servers.binaries().equals(servers.bundled())
                    ? images
                    : new BaseImages(servers.bundled(), servers.user(), objects, root.resolve("bundled-images"));
            TestCa authority = new TestCa(root.resolve("tls"));
            compute = authority.issue(TlsIdentity.COMPUTE);
            safekeeper = authority.issue(TlsIdentity.SAFEKEEPER);
            gateway = authority.issue(TlsIdentity.GATEWAY);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A fresh directory for one test. */
    public Path directory(String name) throws IOException {
        return servers.directory(name);
    }

    public OsUser user() {
        return servers.user();
    }

    public PostgresBinaries binaries() {
        return servers.binaries();
    }

    public ObjectStore objects() {
        return objects;
    }

    public BaseImages images() {
        return images;
    }

    public BaseImages bundledImages() {
        return bundledImages;
    }

    public TlsIdentity compute() {
        return compute;
    }

    public TlsIdentity safekeeper() {
        return safekeeper;
    }

    public TlsIdentity gateway() {
        return gateway;
    }
}
