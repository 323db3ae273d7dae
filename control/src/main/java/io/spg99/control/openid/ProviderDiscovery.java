package io.spg99.control.openid;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;

/** What a provider says about itself at {@code /.well-known/openid-configuration}. */
record ProviderDiscovery(String issuer, Map<String, Object> document) {

    static ProviderDiscovery fetch(String issuer, ProviderHttp http) throws IOException, InterruptedException {
        URI url = URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
        Map<String, Object> document = http.document(url, "OpenID configuration");
        if (!(document.get("issuer") instanceof String own)) {
            throw new IOException("it has no OpenID configuration at the issuer's URL");
        }
        if (!own.equals(issuer)) {
            throw new IOException(
                    "the setting issuer must be exactly what the provider calls itself: " + Claims.printable(own));
        }
        return new ProviderDiscovery(issuer, document);
    }

    boolean has(String endpoint) {
        return document.get(endpoint) != null;
    }

    /** A provider on another machine must not direct a request to a plain port of this one. */
    URI url(String endpoint) throws IOException {
        try {
            URI url = new URI(String.valueOf(document.get(endpoint)));
            if (ProviderSettings.isEncrypted(url) && ("https".equals(url.getScheme()) || issuer.startsWith("http:"))) {
                return url;
            }
        } catch (URISyntaxException e) {
            // The message below covers this.
        }
        throw new IOException("its OpenID configuration has no https URL in " + endpoint);
    }

    /** The standard's default is the header {@code Authorization}. */
    boolean takesSecretOnlyInForm() {
        return document.get("token_endpoint_auth_methods_supported") instanceof List<?> methods
                && methods.contains("client_secret_post")
                && !methods.contains("client_secret_basic");
    }

    /** Returns true if each redirect names the issuer, as in RFC 9207. */
    boolean namesItselfInRedirects() {
        return document.get("authorization_response_iss_parameter_supported") instanceof Boolean yes && yes;
    }
}
