import { once } from "node:events";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { afterEach, beforeEach, expect, test } from "vitest";
import { issue, makeAuthority } from "../../lib/testing/certificates.ts";
import { connectValidators } from "../chain/client.ts";
import { certificateOverdue, followTls, readTls, type TlsTexts } from "./certificates.ts";
import { createMetrics } from "./metrics.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "gateway-certificates-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const put = (name: string, text: string) => {
  writeFileSync(join(folder, `${name}.new`), text);
  renameSync(join(folder, `${name}.new`), join(folder, name));
  return join(folder, name);
};

test("what was renewed is handed over whole; half of a renewal is not", async () => {
  const root = await makeAuthority();
  const [first, second] = [await issue(root, "CN=first"), await issue(root, "CN=second")];
  const files = { cert: put("cert", first.cert), key: put("key", first.key), ca: put("ca", root.cert) };
  const heard = Promise.withResolvers<TlsTexts>();
  const said: string[] = [];
  const warned = new EventTarget();
  const write = (line: string) => {
    said.push(line);
    warned.dispatchEvent(new Event("line"));
  };
  const log = pino({}, { write });
  const stop = followTls(files, heard.resolve, log, 5);
  try {
    const half = once(warned, "line");
    put("cert", second.cert);
    await half;
    expect(said[0]).toContain("cannot be used");
    put("key", second.key);
    expect(await heard.promise).toEqual(readTls(files));
    expect(said.join("")).not.toContain("PRIVATE KEY");
  } finally {
    stop();
  }
});

test("metrics say when a new certificate towards validators is overdue", async () => {
  const root = await makeAuthority();
  const { cert, key } = await issue(root, "CN=gateway");
  const validatorTls = { cert: put("cert", cert), key: put("key", key), ca: put("ca", root.cert) };
  const metrics = createMetrics();
  connectValidators({ validators: [], validatorTls }, pino({ level: "silent" }), metrics).close();
  const { values } = await metrics.overdue.get();
  expect(values).toEqual([{ labels: { file: "validators" }, value: certificateOverdue(cert) }]);
});
