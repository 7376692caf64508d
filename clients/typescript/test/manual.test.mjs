// Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { test } from "node:test";

const url = process.env.STORE_URL?.split(",")[0];
const options = { skip: !url && "STORE_URL is not set", timeout: 120_000 };

test("the program of the manual decides, projects and works", options, async (t) => {
  const id = randomUUID(); // other tests share the server
  const withUniqueNames = (text) => text.replace(/order-|OrderPaid|emails/g, (name) => id + name);
  const source = readFileSync("orders.mts", "utf8").replace("redis://127.0.0.1:9090", url);
  const program = withUniqueNames(source);

  const child = spawn(process.execPath, ["--input-type=module-typescript", "--eval", program], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill());
  const exit = once(child, "exit");
  const lines = [];
  for await (const line of createInterface(child.stdout)) {
    lines.push(line);
    if (line.startsWith("email")) child.kill("SIGINT");
  }

  const expected =
    'paid\nthe order is not open\n[{"id":"order-17","status":"OrderPaid"}]\nemail for order-17';
  assert.equal(lines.join("\n"), withUniqueNames(expected));
  assert.deepEqual(await exit, [0, null]);
});
