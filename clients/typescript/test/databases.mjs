// The databases of the read model tests. `create` returns a function that opens a new handle.
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

const connectionString = process.env.POSTGRES_URL;

export const sqlite = {
  name: "SQLite",
  skip: false,
  run: (db, sql) => db.exec(sql),
  select: (db, sql) => db.prepare(sql).all(),

  create(t) {
    const directory = mkdtempSync(join(tmpdir(), "read-model-"));
    t.after(() => rmSync(directory, { recursive: true }));
    return () => new DatabaseSync(join(directory, "db"));
  },
};

export const postgres = {
  name: "PostgreSQL",
  skip: !connectionString && "POSTGRES_URL is not set",
  run: (db, sql) => db.query(sql),
  select: async (db, sql) => (await db.query(sql)).rows,

  async create(t) {
    const { Pool } = await import("pg");
    const schema = `test_${randomBytes(8).toString("hex")}`;
    const pools = [];
    function open(settings = "", config = {}) {
      const options = `-c search_path=${schema} ${settings}`;
      pools.push(new Pool({ connectionString, options, application_name: schema, ...config }));
      return pools.at(-1);
    }
    await open().query(`CREATE SCHEMA ${schema}`);
    t.after(async () => {
      await pools[0].query(`DROP SCHEMA ${schema} CASCADE`);
      await Promise.all(pools.map((pool) => pool.end()));
    });
    return Object.assign(open, { schema });
  },
};
