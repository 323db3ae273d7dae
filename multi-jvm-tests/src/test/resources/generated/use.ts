// Calls of each kind, by the client that openapi-generator makes: read, create, make so, change, delete.
import { Configuration, DatabasesApi, ResponseError, SystemApi, TenantsApi } from './client/index.js';

declare const process: { argv: string[] };

function check(right: boolean) {
  if (!right) {
    throw new Error('not as expected');
  }
}

const [, , basePath, accessToken] = process.argv;
const configuration = new Configuration({ basePath, accessToken });
const tenants = new TenantsApi(configuration);
const databases = new DatabasesApi(configuration);
check((await new SystemApi(configuration).getHealth()).ready);
check(Boolean((await tenants.createTenant({ createTenant: { name: 'typescript' } })).pgPassword));
const tenant = 'typescript';
check((await databases.createDatabase({ tenant, createDatabase: { name: 'one' } })).name === 'one');
check((await databases.ensureDatabase({ tenant, database: 'two', changeDatabase: { idleTimeout: '1h' } })).name === 'two');
check((await databases.changeDatabase({ tenant, database: 'one', changeDatabase: { idleTimeout: '2h' } })).idleTimeout === '2h');
check((await databases.listDatabases({ tenant })).total === 2);
await databases.deleteDatabase({ tenant, database: 'two' });
try {
  await databases.getDatabase({ tenant, database: 'none' });
  check(false);
} catch (e) {
  check(e instanceof ResponseError && e.response.status === 404);
}
console.log('done');
