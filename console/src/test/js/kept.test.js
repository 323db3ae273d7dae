// What the browser may keep. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayHavePassword } from './sql/kept.js';

test('a statement with a password is recognized', () => {
  for (const text of [
    "alter role a PassWord 'x'",
    "CREATE USER a PASSWORD 'unfinished",
    'ALTER ROLE a PASSWORD /* new */ $p$x$p$',
    "SELECT dblink_connect('postgres://ada:1234@db:5432/app')",
    "UPDATE account SET hash = crypt('x', gen_salt('bf'))",
  ]) {
    assert.ok(mayHavePassword(text), text);
  }
  for (const text of ['SELECT password_hash FROM account', "SELECT * FROM link WHERE url = 'http://example.com:8080/a'"]) {
    assert.ok(!mayHavePassword(text), text);
  }
});
