/** What a gateway does with the certificate of a group. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { afterAll, expect, test, vi } from "vitest";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { createAuthority } from "../../operator/certificates/authority.ts";
import { bankName, groupUnit } from "../../protocol/gateway-groups.ts";
import { connectWriter, serveReplicas } from "../netting/replica-link.ts";
import { writerApiOf } from "../netting/writer-api.ts";
import { awaitCertificate } from "./group-certificate.ts";

const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const validMs = 86_400_000;
const authority = await createAuthority({ subject: "CN=authority", validMs, now: Date.now });
const folder = mkdtempSync(join(tmpdir(), "group-certificate-"));
const stop = new AbortController();
afterAll(() => {
  stop.abort();
  rmSync(folder, { recursive: true });
});

/** Writes the files of the default gateways' certificate, or of a group's. */
async function issue(group: string | undefined, banks: readonly string[] = []) {
  const subject = ["O=bank", ...(group ? [`OU=${groupUnit(group)}`] : []), "CN=q-gateway"].join(",");
  const { certificate, key } = await authority.issue({
    subject,
    names: ["localhost", ...banks.map(bankName)],
    validMs,
  });
  function save(name: string, text: string): string {
    const file = join(folder, `${group}-${name}`);
    writeFileSync(file, text);
    return file;
  }
  return { ca: save("ca", authority.certificate), cert: save("cert", certificate), key: save("key", key) };
}

test("a gateway starts only once its group's certificate names all its banks", async () => {
  const config = {
    validatorTls: await issue("west", [frankfurt]),
    institutions: [{ bic: frankfurt }, { bic: stockholm }],
  };
  const log = { warn: vi.fn() };
  const renew = vi.fn(async () => void (await issue("west", [frankfurt, stockholm])));
  await awaitCertificate(() => config, log, stop.signal, renew);
  expect(renew).toHaveBeenCalledOnce();
  expect(log.warn).toHaveBeenCalledExactlyOnceWith({ institutions: [stockholm] }, expect.any(String));

  const ofAll = { ...config, validatorTls: await issue(undefined) };
  await awaitCertificate(() => ofAll, log, stop.signal, renew);
  expect(renew).toHaveBeenCalledOnce();
});

test("a group's gateway takes the default certificate for the netting writer's, and no other group's", async () => {
  const link = { tokenOf: () => "token", log: pino({ enabled: false }), signal: stop.signal };
  async function askWriterOf(group: string | undefined) {
    const port = await findFreePort();
    const writer = writerApiOf(async () => "answer");
    await serveReplicas({ ...link, tls: await issue(group) }, { host: "127.0.0.1", port }, () => writer);
    const writerOf = connectWriter({ ...link, tls: await issue("west") }, `https://127.0.0.1:${port}`);
    return writerOf(frankfurt).prove({} as never);
  }
  expect(await askWriterOf(undefined)).toBe("answer");
  await expect(askWriterOf("east")).rejects.toThrow("its certificate is not a gateway's");
});
