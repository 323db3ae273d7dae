package io.spg99.control.openid;

import io.spg99.base.text.Digests;
import io.spg99.base.text.Quoting;
import io.spg99.base.text.SavedText;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The authorization code flow with PKCE, by which a person signs in to the Console. The methods block. */
record CodeFlow(
        ProviderSettings provider, FetchedDocument<ProviderDiscovery> discovery, IdTokens tokens, ProviderHttp http) {

    /** Returns the page of the provider to which the browser goes. */
    String url(Provider.Attempt attempt) throws IOException, InterruptedException {
        Map<String, String> query = new LinkedHashMap<>();
        query.put("response_type", "code");
        query.put("client_id", provider.audience());
        query.put("redirect_uri", attempt.redirect());
        query.put("scope", String.join(" ", provider.scopes()));
        query.put("state", attempt.state());
        query.put("nonce", attempt.nonce());
        query.put("code_challenge_method", "S256");
        byte[] challenge = Digests.sha256().digest(attempt.verifier().getBytes(StandardCharsets.US_ASCII));
        query.put("code_challenge", Base64.getUrlEncoder().withoutPadding().encodeToString(challenge));
        URI page = discovery.get().url("authorization_endpoint");
        return page + (page.getRawQuery() == null ? "?" : "&") + form(query);
    }

    /** @param issuer the parameter {@code iss} of the redirect */
    Claims complete(Provider.Attempt attempt, String code, Optional<String> issuer)
            throws IOException, InterruptedException {
        ProviderDiscovery endpoints = discovery.get();
        // Otherwise one provider could make the platform send it the code of another.
        if (issuer.map(name -> !name.equals(provider.issuer())).orElse(endpoints.namesItselfInRedirects())) {
            throw new SignInRefused("the redirect does not name the issuer " + provider.issuer() + ": sign in again");
        }
        Map<String, Object> answer = exchange(endpoints, attempt, code);
        if (!(answer.get("id_token") instanceof String token)) {
            throw new IOException("it has sent no ID token");
        }
        Claims claims = tokens.check(token, Optional.of(attempt.nonce()));
        return endpoints.has("userinfo_endpoint")
                        && answer.get("access_token") instanceof String access
                        && access.matches("[!-~]+")
                ? claims.with(userInfo(endpoints, access))
                : claims;
    }

    private Map<String, Object> exchange(ProviderDiscovery endpoints, Provider.Attempt attempt, String code)
            throws IOException, InterruptedException {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("grant_type", "authorization_code");
        fields.put("code", code);
        fields.put("redirect_uri", attempt.redirect());
        fields.put("code_verifier", attempt.verifier());
        Optional<String> secret = secret();
        Optional<String> header =
                secret.filter(any -> !endpoints.takesSecretOnlyInForm()).map(this::basic);
        if (header.isEmpty()) {
            fields.put("client_id", provider.audience());
            secret.ifPresent(value -> fields.put("client_secret", value));
        }
        ProviderHttp.Answer answer = http.send(endpoints.url("token_endpoint"), header, Optional.of(form(fields)));
        if (answer.status() == 200) {
            return answer.json();
        }
        // The error's description is left out, because it may quote the code.
        String error = String.valueOf(answer.json().get("error"));
        if (error.equals("invalid_grant")) {
            throw new SignInRefused("the provider has refused the code, which works once and briefly: sign in again");
        }
        throw new IOException(
                error.equals("invalid_client") || error.equals("unauthorized_client") || answer.status() == 401
                        ? "it has refused the client-id or the client's secret"
                        : "the request for a token got status " + answer.status());
    }

    /** The file is read each time, so a new secret needs no restart. */
    private Optional<String> secret() throws IOException {
        if (provider.secretFile().isEmpty()) {
            return Optional.empty();
        }
        byte[] bytes = ProviderHttp.read(provider.secretFile().get(), "client-secret-file");
        try {
            return Optional.of(SavedText.decode(bytes).strip());
        } catch (CharacterCodingException e) {
            throw new IOException("its client-secret-file is not text: save it as UTF-8", e);
        }
    }

    private String basic(String secret) {
        String pair = Quoting.url(provider.audience()) + ":" + Quoting.url(secret);
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Reads UserInfo, because some providers have the groups only there. Others refuse this request, and have
     * everything in the token.
     */
    private Map<String, Object> userInfo(ProviderDiscovery endpoints, String accessToken)
            throws IOException, InterruptedException {
        ProviderHttp.Answer answer =
                http.send(endpoints.url("userinfo_endpoint"), Optional.of("Bearer " + accessToken), Optional.empty());
        if (answer.isOutage()) {
            throw new IOException("the request for UserInfo got status " + answer.status());
        }
        return answer.status() == 200 ? answer.json() : Map.of();
    }

    private static String form(Map<String, String> fields) {
        return fields.entrySet().stream()
                .map(field -> field.getKey() + "=" + Quoting.url(field.getValue()))
                .collect(Collectors.joining("&"));
    }
}
