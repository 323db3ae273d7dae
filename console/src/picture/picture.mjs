// Makes docs/guide/console.png on a temporary platform. It needs Node.js and Chromium with its driver:
//   node console/src/picture/picture.mjs

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { addSampleData } from './sample-data.mjs';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const SCREEN = { width: 1340, height: 650, deviceScaleFactor: 1.5, mobile: false };

/** Only a hang reaches it. */
const LIMIT_MS = 120_000;

/** The steps that undo what has been started, the newest first. @type {(() => Promise<unknown>)[]} */
const cleanups = [];

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return String(port);
}

/** Resolves once the program has printed `ready`. @param {string} program @param {string[]} options @param {string} ready */
function start(program, options, ready) {
  const child = spawn(program, options, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  cleanups.unshift(async () => child.kill() && ended);
  let output = '';
  return new Promise((resolve, reject) => {
    child.stdout.on('data', (text) => {
      output += text;
      if (output.includes(ready)) {
        resolve(undefined);
      }
    });
    ended.then(() => reject(new Error(`${program} has ended before it was ready`)), reject);
  });
}

/** @param {string} origin @param {Record<string, string>} [headers] @returns {(method: string, path: string, body?: object) => Promise<any>} */
function clientOf(origin, headers) {
  return async (method, path, body) => {
    const response = await fetch(origin + path, { method, headers, body: body && JSON.stringify(body), signal: AbortSignal.timeout(LIMIT_MS) });
    if (!response.ok) {
      throw new Error(`${method} ${path}: ${await response.text()}`);
    }
    return response.json();
  };
}

/** @param {string} data @returns {Promise<string>} a link that logs in */
async function startPlatform(data) {
  await start(join(ROOT, 'spg99'), ['dev', '--data', data, '--http-port', await freePort(), '--gateway-port', await freePort()], 'SPG99 is ready');
  const { api_url: origin, api_key: key } = JSON.parse(await readFile(join(data, 'dev.json'), 'utf8'));
  const api = clientOf(origin, { Authorization: `Bearer ${key}` });
  await addSampleData(api);
  return origin + (await api('POST', '/v2/keys/current/login-link')).path;
}

/** @param {string} link @returns {Promise<Buffer>} */
async function photograph(link) {
  const port = await freePort();
  await start('chromedriver', [`--port=${port}`], 'started successfully');
  const driver = clientOf(`http://127.0.0.1:${port}`);
  const args = ['--headless', '--disable-gpu', '--disable-background-networking', '--disable-component-update', '--hide-scrollbars', '--accept-lang=en'];
  // Chromium does not start as root with its sandbox.
  const options = { args: process.getuid() === 0 ? [...args, '--no-sandbox'] : args };
  const { value } = await driver('POST', '/session', { capabilities: { alwaysMatch: { 'goog:chromeOptions': options, timeouts: { implicit: LIMIT_MS } } } });
  const session = `/session/${value.sessionId}`;
  cleanups.unshift(() => driver('DELETE', session));
  await driver('POST', `${session}/goog/cdp/execute`, { cmd: 'Emulation.setDeviceMetricsOverride', params: SCREEN });
  await driver('POST', `${session}/url`, { url: link });
  await driver('POST', `${session}/element`, { using: 'css selector', value: '.databases:not(:has(.stopping, .booting, .creating))' });
  return Buffer.from((await driver('GET', `${session}/screenshot`)).value, 'base64');
}

try {
  const directory = await mkdtemp(join(tmpdir(), 'spg99-picture-'));
  cleanups.unshift(() => rm(directory, { recursive: true }));
  // PostgreSQL runs as another user if root starts the platform.
  await chmod(directory, 0o755);
  await writeFile(join(ROOT, 'docs/guide/console.png'), await photograph(await startPlatform(join(directory, 'data'))));
} finally {
  for (const cleanup of cleanups) {
    await cleanup().catch(console.error);
  }
}
