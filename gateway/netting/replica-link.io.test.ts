import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { expect, onTestFinished, test } from "vitest";
import { createCrl, type Issued, issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { connectWriter, serveReplicas } from "./replica-link.ts";
import { writerApiOf } from "./writer-api.ts";

test("a replica and its writer refuse each other's revoked certificates, and no others for a list that is out of date", async () => {
  const authority = await makeAuthority();
  const issue = () => issueCertificate(authority, "CN=gateway");
  const [writer, replica, stolen] = await Promise.all([issue(), issue(), issue()]);
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  async function optionsOf(own: Issued, revoked: Issued) {
    const folder = temporaryFolder();
    const tls = { cert: join(folder, "cert"), key: join(folder, "key"), ca: join(folder, "ca") };
    writeFileSync(tls.cert, own.cert);
    writeFileSync(tls.key, own.key);
    writeFileSync(tls.ca, `${authority.cert}\n${await createCrl(authority, revoked)}`);
    return { tls, tokenOf: () => "token", log: pino({ level: "silent" }), signal: stop.signal };
  }
  const port = await findFreePort();
  await serveReplicas(await optionsOf(writer, stolen), { host: "127.0.0.1", port }, () =>
    writerApiOf(async () => "proof"),
  );
  const ask = async (own: Issued, revoked: Issued) =>
    connectWriter(await optionsOf(own, revoked), `https://127.0.0.1:${port}`)("bank").prove({ uetr: "", fromEpoch: 0 });
  expect(await ask(replica, stolen)).toBe("proof");
  await expect(ask(stolen, replica)).rejects.toThrow("cannot be reached");
  await expect(ask(replica, writer)).rejects.toThrow("revoked");
});
