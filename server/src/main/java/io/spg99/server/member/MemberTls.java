package io.spg99.server.member;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.server.settings.MemberSettings;
import io.spg99.storage.replication.IdentitySocketFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import scala.Option;

/**
 * Provides TLS between members, because Pekko's own provider reads only RSA keys. Both sides need a member's
 * certificate, and its host is not checked. Replaced files are used from the next connection on.
 */
final class MemberTls implements SSLEngineProvider {

    private final TlsIdentity identity;

    MemberTls(TlsIdentity identity) {
        this.identity = identity;
    }

    @Override
    public SSLEngine createServerSSLEngine(String hostname, int port) {
        SSLEngine engine = engine(port);
        engine.setUseClientMode(false);
        engine.setNeedClientAuth(true);
        return engine;
    }

    @Override
    public SSLEngine createClientSSLEngine(String hostname, int port) {
        SSLEngine engine = engine(port);
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        return engine;
    }

    private SSLEngine engine(int port) {
        try {
            return IdentitySocketFactory.context(identity).createSSLEngine(TlsIdentity.SERVER_NAME, port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Option<Throwable> verifyClientSession(String hostname, SSLSession session) {
        return onlyMembers(session);
    }

    @Override
    public Option<Throwable> verifyServerSession(String hostname, SSLSession session) {
        return onlyMembers(session);
    }

    private static Option<Throwable> onlyMembers(SSLSession session) {
        try {
            TlsIdentity.requireMember(session);
            return Option.empty();
        } catch (IOException e) {
            return Option.apply(e);
        }
    }

    static Optional<SSLEngineProvider> of(MemberSettings settings) {
        return settings.tls().map(MemberTls::new);
    }
}
