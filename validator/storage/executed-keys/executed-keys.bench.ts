/**
 * Measures what executed keys cost: `node validator/storage/executed-keys/executed-keys.bench.ts [millions of keys] [folder for their
 * files]`. Keys come in messages of 1,000 payments. `add` is the time to look them up and add them, `flush` the time to
 * write them to files.
 */
import { randomBytes, randomFillSync } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openKeyColumn } from "../../../protocol/ledger/executed-keys/lookup.ts";
import { createNodeDisk } from "../file-system-disk.ts";
import { openExecutedKeys } from "./executed-keys.ts";

const payments = 1_000;
const messages = Number(process.argv[2] ?? 5) * 1_000;
const directory = mkdtempSync(join(process.argv[3] ?? tmpdir(), "keys-"));
const keys = await openExecutedKeys(createNodeDisk(directory), directory, { random: randomBytes });
const source = new Uint8Array(64 * payments);
const institutions = new Uint32Array(payments).fill(7);
/** Between two messages a validator does other work, which takes the processor's cache. */
const otherWork = new Uint8Array(4 << 20);

const adds: number[] = [];
const flushes: number[] = [];
let flushed = 0;
for (let height = 1; height <= messages; height++) {
  randomFillSync(source);
  otherWork.fill(height);
  const start = performance.now();
  const column = openKeyColumn(keys, { kind: 1, institutions, source, offset: 0, stride: 64 });
  for (let i = 0; i < payments; i++) if (!column.find(i)) column.insert(i, height, i, 0);
  const added = performance.now();
  adds.push((added - start) / payments);
  if (!keys.needsFlush) continue;
  await keys.flush().then(keys.merge);
  flushes.push((performance.now() - added) / (keys.size - flushed));
  flushed = keys.size;
}
await keys.close();
rmSync(directory, { recursive: true });

console.log("ns per key (min, median, max)");
for (const [name, milliseconds] of Object.entries({ add: adds, flush: flushes })) {
  const sorted = milliseconds.map((each) => 1e6 * each).sort((a, b) => a - b);
  const figures = [sorted[0], sorted[sorted.length >> 1], sorted.at(-1)].map((value = 0) => value.toFixed(0));
  console.log(`${name.padEnd(6)} ${figures.join(" ")}`);
}
