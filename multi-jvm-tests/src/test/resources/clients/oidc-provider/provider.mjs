// An OpenID provider on loopback: node provider.mjs MODULES PORT CONSOLE_URL PEOPLE_FILE CLIENT_ID CLIENT_SECRET [CERTIFICATE KEY]
// Each start has a new signing key. It has pages of its own, because those of oidc-provider load a font from another host.
import { createPrivateKey, generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { createRequire } from 'node:module';
import { text } from 'node:stream/consumers';

const [modules, port, consoleUrl, peopleFile, clientId, clientSecret, certificateFile, keyFile] = process.argv.slice(2);
const { default: Provider } = await import(createRequire(`${modules}/`).resolve('oidc-provider'));

const issuer = `${certificateFile ? 'https' : 'http'}://127.0.0.1:${port}`;
// Node 20 can deadlock in the export of a key object that it has just generated, so the key is read from its text.
const privateKey = createPrivateKey(generateKeyPairSync('rsa', { modulusLength: 2048, privateKeyEncoding: { type: 'pkcs8', format: 'pem' } }).privateKey);
const kid = randomUUID();
const people = () => JSON.parse(readFileSync(peopleFile, 'utf8'));

const provider = new Provider(issuer, {
  clients: [{ client_id: clientId, client_secret: clientSecret, redirect_uris: [`${consoleUrl}/`] }],
  // As with many providers, the ID token has only "sub", and the other claims are in UserInfo.
  claims: { openid: ['sub'], email: ['email', 'email_verified'], profile: ['name', 'preferred_username', 'groups'], groups: ['groups'] },
  findAccount: (_, id) => people()[id] && { accountId: id, claims: () => ({ ...people()[id], sub: id }) },
  jwks: { keys: [{ ...privateKey.export({ format: 'jwk' }), kid }] },
  cookies: { keys: [randomUUID()] },
  pkce: { required: () => true },
  features: { devInteractions: { enabled: false } },
  renderError: (context, error) => {
    context.body = error;
  },
});

const LOGIN_PAGE = `<!DOCTYPE html><title>Provider</title><link rel="icon" href="data:,"><h1>Provider</h1>
  <form method="post"><input name="login" aria-label="Name"><button>Continue</button><button name="deny" value="yes">Deny</button></form>`;

async function interact(request, response) {
  const { params } = await provider.interactionDetails(request, response);
  if (request.method === 'GET') {
    return response.setHeader('Content-Type', 'text/html').end(LOGIN_PAGE);
  }
  const form = new URLSearchParams(await text(request));
  if (form.has('deny')) {
    return provider.interactionFinished(request, response, { error: 'access_denied', error_description: 'The user has refused.' });
  }
  const accountId = form.get('login');
  const grant = new provider.Grant({ accountId, clientId });
  grant.addOIDCScope(params.scope);
  return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

/** Does what GitHub, GitLab and Kubernetes do for a job. */
async function issueJobToken(request, response) {
  const now = Math.floor(Date.now() / 1000);
  const claims = { iss: issuer, iat: now, exp: now + 600, ...JSON.parse(await text(request)) };
  const signed = [{ alg: 'RS256', typ: 'JWT', kid }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  response.end(`${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`);
}

const standard = provider.callback();

const server = certificateFile ? https.createServer({ cert: readFileSync(certificateFile), key: readFileSync(keyFile) }) : http.createServer();

server.on('request', async (request, response) => {
  const handle = request.url.startsWith('/interaction/') ? interact : request.url === '/job-token' ? issueJobToken : standard;
  if (request.url.startsWith('/auth?')) {
    // The provider forgets who was signed in, so that one browser can be several people.
    delete request.headers.cookie;
  }
  try {
    await handle(request, response);
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
}).listen(Number(port), '127.0.0.1', () => console.log('The provider is ready'));
