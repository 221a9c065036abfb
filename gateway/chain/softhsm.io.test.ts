/** A gateway whose institutions keep their keys on a real token. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { seedSigner } from "../../lib/keys/signer.ts";
import { createSoftHsm, hasSoftHsm, needsSoftHsm, type SoftHsm } from "../../lib/keys/testing/softhsm.ts";
import { messageSignedBytes, parseMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { bankSeed } from "../testing/directory-fixture.ts";
import { harness } from "../testing/harness.ts";
import { writeFile } from "../testing/pacs008-fixtures.ts";

const bic = "QSWADEFFXXX";
const seed = bankSeed(bic);

describe.skipIf(!hasSoftHsm)(`a PKCS #11 token (${needsSoftHsm})`, () => {
  const it = harness();
  let device: SoftHsm;
  beforeEach(() => {
    device = createSoftHsm();
    writeFileSync(join(it.folder, bic), device.uri("bank", "pay"));
  });
  afterEach(() => device.close());
  const file = () => writeFile({ creationTime: new Date().toISOString() });

  test("while it is unreachable only its institution cannot send, health reports that, and no restart is needed", async () => {
    await it.restart();
    expect((await it.post(file())).status).toBe(503);
    const ready = await it.get("/readyz");
    expect([ready.status, it.warnings()]).toEqual([200, expect.stringContaining(`${bic} cannot send`)]);
    const other = "QSWBUS33XXX";
    const theirs = writeFile({ instructingAgent: other, payments: [{ debtorAgent: other }] });
    expect((await it.post(theirs, { "x-institution": other })).status).toBe(200);

    device.addToken("bank");
    device.addKey("bank", "pay", seed);
    await expect.poll(async () => (await it.post(file())).status).toBe(200);
    expect(it.warnings()).toBe("");
    const { message } = it.swarm.submissions.at(-1)!;
    const parsed = unwrap(parseMessage(message));
    const { signature } = parsed.header;
    expect(verifyEd25519(seedSigner(seed).publicKey, messageSignedBytes(message), signature)).toBe(true);
  });

  test("another gateway with the same token makes the same private payload of a file that is sent again", async () => {
    device.addToken("bank");
    device.addKey("bank", "pay", seed);
    const sent = file();
    for (const _ of ["one", "other"]) {
      await it.restart();
      await expect.poll(async () => (await it.submit(sent)).status).toBe(202);
    }
    const [first, ...copies] = it.swarm.submissions;
    expect(copies).not.toEqual([]);
    for (const copy of copies) expect(copy.private).toEqual(first?.private);
    await it.settle();
    expect(await it.feedOf("QSWDSESSXXX")).toHaveLength(1);
  });
});
