const assert = require("node:assert");
const knex = require("knex");

const migrations = [
  {
    name: "1_item",
    up: (db) => db.schema.createTable("item", (table) => { table.increments(); table.text("name").notNullable(); }),
    down: (db) => db.schema.dropTable("item"),
  },
  {
    name: "2_price",
    up: (db) => db.schema.alterTable("item", (table) => table.integer("price")),
    down: (db) => db.schema.alterTable("item", (table) => table.dropColumn("price")),
  },
];

// Knex cancels with pg_cancel_backend and the process ID of the login. The lock waits for an INSERT that still runs.
async function giveUpOnInsert(db) {
  const insert = db.raw("INSERT INTO item (name) SELECT 'late' FROM pg_sleep(20)").timeout(300, { cancel: true });
  await assert.rejects(async () => await insert, { name: "KnexTimeoutError" });
  await db.transaction((transaction) => transaction.raw("LOCK item"));
}

async function run(step) {
  const db = knex({ client: "pg", connection: process.env.URI });
  const wanted = step === "first" ? migrations.slice(0, 1) : migrations;
  await db.migrate.latest({
    migrationSource: {
      getMigrations: async () => wanted,
      getMigrationName: (migration) => migration.name,
      getMigration: async (migration) => migration,
    },
  });
  await db("item").insert(step === "first" ? [{ name: "one" }, { name: "two" }, { name: "three" }] : { name: "four", price: 4 });
  await giveUpOnInsert(db);
  const [{ rows }] = await db("item").count("* as rows");
  console.log(rows);
  await db.destroy();
}

run(process.argv[2]);
