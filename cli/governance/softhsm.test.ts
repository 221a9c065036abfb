/** Governance keys on a real PKCS #11 token. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { createSoftHsm, hasSoftHsm, needsSoftHsm, type SoftHsm } from "../../lib/keys/testing/softhsm.ts";
import { parseTransaction } from "../../protocol/ledger/governance-transaction.ts";
import { type Cluster, createCluster, swarmResource } from "../testing/api-server-fixture.ts";
import { healthyStatus, quickstart } from "../testing/swarm-status-fixture.ts";

const seeds = [1, 2].map((fill) => Buffer.alloc(32, fill));
const keys = seeds.map((seed) => Buffer.from(ed25519Signer(seed).publicKey).toString("hex"));

describe.skipIf(!hasSoftHsm)(`a PKCS #11 token (${needsSoftHsm})`, () => {
  let device: SoftHsm;
  let cluster: Cluster;
  beforeEach(async () => {
    device = createSoftHsm();
    device.addToken("council");
    device.addKey("council", "first", seeds[0]!);
    cluster = await createCluster();
  });
  afterEach(async () => {
    await cluster[Symbol.asyncDispose]();
    device.close();
  });

  test("shows its public key, and signs a governance transaction that a key in a file signs after it", async () => {
    const { env } = device;
    const key = device.uri("council", "first");
    expect(await cluster.run(["public-key", key], { env })).toEqual({ code: 0, out: `${keys[0]}\n`, err: "" });

    const governance = { threshold: 3, keys, sequence: 5 };
    cluster.put(swarmResource, "quickstart", { ...quickstart(), status: healthyStatus({ governance }) });
    const file = (name: string) => join(cluster.home.path, name);
    writeFileSync(file("fund.yaml"), "{ kind: fund, institution: QSWADEFFXXX, currency: EUR, amount: 1000.5 }");
    writeFileSync(file("2.hex"), seeds[1]!.toString("hex"));
    const govern = (...args: string[]) => cluster.run(["govern", "quickstart", ...args], { env });
    const first = await govern("--sign", key, "-f", file("fund.yaml"));
    expect([first.code, first.err]).toEqual([0, expect.stringContaining("2 of 3 signatures are missing")]);
    writeFileSync(file("signed"), first.out);
    const second = await govern("--sign", file("2.hex"), "--transaction", file("signed"));
    const parsed = parseTransaction(Buffer.from(second.out, "base64"));
    if (parsed.kind !== "ok") throw new Error(second.err);
    expect(parsed.value.signatures.map((signature) => signature.key)).toEqual([0, 1]);
  });
});
