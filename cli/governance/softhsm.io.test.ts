/** Governance keys on a real PKCS #11 token. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { createSoftHsm, hasSoftHsm, needsSoftHsm, type SoftHsm } from "../../lib/keys/testing/softhsm.ts";
import { checkKeyProof } from "../../protocol/ledger/state/governance/key-proof.ts";
import { parseTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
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

  test("proves its key, and the proof reaches the proposal", async () => {
    const status = healthyStatus({ governance: { threshold: 1, keys: keys.slice(1) } });
    cluster.put(swarmResource, "quickstart", { ...quickstart(), status });
    const chain = String(status["chainId"]);
    const [change, proof] = [join(cluster.home.path, "change.yaml"), join(cluster.home.path, "first.proof")];
    const prove = ["key", "prove", device.uri("council", "first"), "--chain", chain];
    writeFileSync(proof, (await cluster.run(prove, { env: device.env })).out);
    writeFileSync(change, JSON.stringify({ kind: "set-governance", threshold: 2, keys }));
    const { out } = await cluster.run([
      "governance",
      "propose",
      "quickstart",
      "-f",
      change,
      "--proof",
      proof,
      "--export",
    ]);
    const { proofs } = JSON.parse(out).proposal.action;
    expect(checkKeyProof(keys[0]!, proofs, { chain, time: Date.now() }, verifyEd25519)).toBe("");
  });

  test("shows its public key, and approves a proposal beside a key in a file", async () => {
    const { env } = device;
    const key = device.uri("council", "first");
    expect(await cluster.run(["key", "public", key], { env })).toEqual({ code: 0, out: `${keys[0]}\n`, err: "" });

    const governance = { threshold: 3, keys };
    cluster.put(swarmResource, "quickstart", { ...quickstart(), status: healthyStatus({ governance }) });
    const file = (name: string) => join(cluster.home.path, name);
    writeFileSync(
      file("fund.yaml"),
      "{ kind: fund, institution: QSWADEFFXXX, currency: EUR, amount: 1000.5, reference: T2-1 }",
    );
    writeFileSync(file("2.hex"), seeds[1]!.toString("hex"));
    writeFileSync(
      file("proposal"),
      (await cluster.run(["governance", "propose", "quickstart", "-f", file("fund.yaml"), "--export"])).out,
    );
    const { out, err } = await cluster.run(
      ["governance", "approve", "-f", file("proposal"), "--sign", key, file("2.hex")],
      { env },
    );
    const approvals = keys.toSorted().map((each) => ({ key: each }));
    expect(parseTransaction(Buffer.from(out, "base64")), err).toMatchObject({ value: { approvals } });
  });
});
