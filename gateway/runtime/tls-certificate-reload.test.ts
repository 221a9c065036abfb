import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { beforeEach, expect, test } from "vitest";
import { readTls, type TlsPems } from "../../lib/service/tls-files.ts";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { connectValidators } from "../chain/validator-client.ts";
import { createMetrics } from "./metrics.ts";
import { watchTlsFiles } from "./tls-certificate-reload.ts";

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
});

const put = (name: string, text: string) => {
  writeFileSync(join(folder, `${name}.new`), text);
  renameSync(join(folder, `${name}.new`), join(folder, name));
  return join(folder, name);
};

test("a complete renewal is applied; a partial one is not", async () => {
  const root = await makeAuthority();
  const [first, second] = [await issueCertificate(root, "CN=first"), await issueCertificate(root, "CN=second")];
  const files = { cert: put("cert", first.cert), key: put("key", first.key), ca: put("ca", root.cert) };
  const reloaded = Promise.withResolvers<TlsPems>();
  const logged: string[] = [];
  const warned = new EventTarget();
  const write = (line: string) => {
    logged.push(line);
    warned.dispatchEvent(new Event("line"));
  };
  const log = pino({}, { write });
  const stop = watchTlsFiles(() => files, reloaded.resolve, log, 5);
  try {
    const half = once(warned, "line");
    put("cert", second.cert);
    await half;
    expect(logged[0]).toContain("cannot be used");
    put("key", second.key);
    expect(await reloaded.promise).toEqual(readTls(files));
    expect(logged.join("")).not.toContain("PRIVATE KEY");
  } finally {
    stop();
  }
});

test("metrics report when the client certificate for validators expires", async () => {
  const root = await makeAuthority();
  const { cert, key } = await issueCertificate(root, "CN=gateway");
  const validatorTls = { cert: put("cert", cert), key: put("key", key), ca: put("ca", root.cert) };
  const metrics = createMetrics();
  connectValidators({ validators: [], archives: [], validatorTls }, pino({ level: "silent" }), metrics).close();
  const expiry = root.certificate.notAfter.getTime() / 1_000;
  expect((await metrics.scrape()).text).toContain(
    `"swarm-certificate",party="",name="gateway",stage="expiry"} ${expiry}`,
  );
});
