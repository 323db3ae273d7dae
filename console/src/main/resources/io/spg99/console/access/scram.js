// Makes what PostgreSQL stores for a password (RFC 7677), so that the password itself never leaves the browser.

const ITERATIONS = 4096;
const SALT_BYTES = 16;

/** Printable ASCII, which SASLprep leaves as it is in every driver. */
export const PASSWORD = '[ -~]{8,}';

/** @param {ArrayBuffer | Uint8Array} bytes */
const base64 = (bytes) => btoa(String.fromCharCode(...new Uint8Array(bytes)));

/** 144 random bits, as letters and digits that need no escaping in a connection string. */
export function newPassword() {
  return base64(crypto.getRandomValues(new Uint8Array(18))).replaceAll('+', '-').replaceAll('/', '_');
}

/** @param {string} password that matches {@link PASSWORD} */
export async function verifierOf(password) {
  const { subtle } = crypto;
  const bytes = (/** @type {string} */ text) => new TextEncoder().encode(text);
  const salt = crypto.getRandomValues(new Uint8Array(SALT_BYTES));
  const secret = await subtle.importKey('raw', bytes(password), 'PBKDF2', false, ['deriveBits']);
  const salted = await subtle.deriveBits({ name: 'PBKDF2', hash: 'SHA-256', salt, iterations: ITERATIONS }, secret, 256);
  const key = await subtle.importKey('raw', salted, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
  const stored = await subtle.digest('SHA-256', await subtle.sign('HMAC', key, bytes('Client Key')));
  const server = await subtle.sign('HMAC', key, bytes('Server Key'));
  return `SCRAM-SHA-256$${ITERATIONS}:${base64(salt)}$${base64(stored)}:${base64(server)}`;
}
