package io.spg99.safekeeper.serve;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.LoadedIdentity;
import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;

/** The WAL server's TLS context, which is replaced when the files of its identity change. */
final class ServerTls {

    private final TlsIdentity files;
    private LoadedIdentity loaded;
    private SslContext context;

    ServerTls(TlsIdentity files) throws IOException {
        this.files = files;
        loaded = LoadedIdentity.current(files);
        context = context(loaded);
    }

    synchronized SslContext current() throws IOException {
        LoadedIdentity now = LoadedIdentity.current(files);
        if (!now.equals(loaded)) {
            context = context(now);
            loaded = now;
        }
        return context;
    }

    private static SslContext context(LoadedIdentity identity) throws IOException {
        return SslContextBuilder.forServer(identity.key(), identity.chain())
                .keyStoreType(IdentityKeys.STORE_TYPE)
                .trustManager(identity.trust())
                .clientAuth(ClientAuth.REQUIRE)
                .protocols("TLSv1.3", "TLSv1.2")
                .build();
    }
}
