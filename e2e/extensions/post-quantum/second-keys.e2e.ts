/** A swarm follows docs/operations/post-quantum.md#second-keys. At first every signer but one bank has a second key. */
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { fetchProof } from "../../../cli/client/fetch-payment-proof.ts";
import { connectValidator } from "../../../client/connect.ts";
import { createSecondKeys } from "../../../devnet/second-keys.ts";
import { generateKeyFile, keyFileSigner } from "../../../lib/keys/hybrid.ts";
import { secrets } from "../../../operator/kube/kinds.ts";
import { operatorSubject } from "../../../operator/objects/names.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildMessage, creditBundle, creditTransfer, recordLength } from "../../../protocol/codec/payment-message.ts";
import { missingSecondSignature, secondPartLength } from "../../../protocol/codec/signature.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { maxGovernanceKeys } from "../../../protocol/ledger/state/genesis.ts";
import { buildInstitutionTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { scenario, useSwarm } from "../../../testkit/scenario.ts";
import { isLong } from "../../../testkit/size.ts";
import { signChange } from "../../../testkit/swarm/governance.ts";
import { proveKeyFile } from "../../../testkit/swarm/governor-keys.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

/** The key files of the largest governance set, all of which has to sign. */
const governorKeys = Array.from({ length: maxGovernanceKeys }, () => generateKeyFile());
const keys = governorKeys.map((text) => toHex(keyFileSigner(text).publicKey));
const proofs = governorKeys.map((text) => proveKeyFile(text, "quickstart"));
const shared = useSwarm(
  "quickstart",
  { genesis: { governance: { threshold: keys.length, keys, proofs } } },
  { prepare: (cluster) => createSecondKeys(cluster, "quickstart", [frankfurt, singapore, stockholm]) },
);
let swarm: Swarm;

beforeAll(async () => {
  swarm = await shared();
});

/** Writes a file for commands to read, and returns its name. */
function save(name: string, text: string): string {
  writeFileSync(join(swarm.directory, name), text);
  return name;
}

async function cli(...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await swarm.cli(...args);
  return stdout + stderr;
}

async function rotate(keyFile: string, key: string): Promise<string> {
  const change = { kind: "rotate-institution", bic: newYork, key, overlapSeconds: 0 };
  const { stdout, stderr } = await signChange(swarm, "order", keyFile, change);
  return stdout + stderr;
}

/** Settles and delivers a file, and returns the kind of message that its proof shows. */
async function pay(debtor: string, creditor: string, count: number): Promise<number> {
  const payments = swarm.bank(debtor).pay(creditor, { count, perFile: count });
  await payments.expectSettledOnce();
  const validators = swarm.validators().map(({ settlement }) => settlement);
  return eventually(async () => {
    const proof = await fetchProof(validators, payments.uetrs.at(-1)!, { from: debtor });
    if (proof.kind !== "proof") throw new Error(JSON.stringify(proof));
    return unwrap(decodeProof(proof.bytes)).kind;
  });
}

scenario("files and bundles with two signatures settle, and are delivered", async () => {
  expect(await pay(frankfurt, newYork, 3)).toBe(creditTransfer);
  expect(await pay(frankfurt, newYork, 1)).toBe(creditBundle);
});

scenario("a message or an order whose second signature was stripped is refused, with the reason", async () => {
  const { settlement, url } = swarm.validator(0);
  const tls = await swarm.issue(operatorSubject);
  using operator = connectValidator(url, { tls: () => tls });
  const keyFile = (await swarm.seeds()).get(frankfurt)!;
  const known = await settlement.getDirectory({});
  const chainId = digest(toHex(known.chainId));
  const institution = known.institutions.find(({ bic }) => bic === frankfurt)!.index;
  const fields = {
    kind: creditTransfer,
    zone: 0,
    atomic: false,
    privateRoot: new Uint8Array(32),
    chainId,
    institution,
  };
  const header = { ...fields, messageIdHash: randomBytes(32), expiry: Date.now() + 600_000 };
  const { sign } = keyFileSigner(keyFile);
  const stripped = (bytes: Uint8Array) => sign(bytes).subarray(0, 64);
  const firstKeyAlone = keyFileSigner(keyFile.split("\n")[0]!).sign;
  for (const forge of [stripped, firstKeyAlone]) {
    const message = buildMessage(header, new Uint8Array(recordLength), forge);
    expect(await settlement.submit({ message })).toMatchObject({ reasonCode: "DS17", reason: missingSecondSignature });
    const order = { kind: "delegate-institution", bic: frankfurt, signedAt: Date.now() } as const;
    const { bytes: transaction } = buildInstitutionTransaction(chainId, order, forge);
    await expect(operator.admin.submitGovernance({ transaction })).rejects.toThrow(missingSecondSignature);
  }
  const message = buildMessage(header, new Uint8Array(recordLength), sign);
  const truncated = message.subarray(0, -secondPartLength);
  await expect(settlement.submit({ message: truncated })).rejects.toThrow("second signature is missing");
  expect(await settlement.submit({ message })).toMatchObject({ reasonCode: "", reason: "" });
});

scenario("an operator with a second key changes the chain", async () => {
  const { epoch = 0 } = swarm.status()!;
  await swarm.patchSpec({ replicas: 5 });
  await swarm.waitForStatus("the new seat", (status) => status.replicas === 5 && !status.membershipChange);
  expect(swarm.status()?.epoch).toBeGreaterThan(epoch);
});

scenario("governance can require second keys only after the last bank has registered one", async () => {
  await swarm.waitForStatus("the governance set", ({ governance }) => Boolean(governance));
  const governors = governorKeys.map((text, i) => save(`governor-${i}`, text));
  const requirement = save("requirement.yaml", "kind: require-second-keys");
  const propose = (signers: readonly string[]) =>
    cli("governance", "propose", swarm.name, "-f", requirement, "--sign", ...signers);
  expect(await propose(governors)).toContain(`${newYork} has none`);

  const key = (await cli("key", "generate", "next.key")).trim();
  expect(await cli("key", "generate", "next.key")).toContain("exists already");
  const previous = (await swarm.seeds()).get(newYork)!;
  const next = readFileSync(join(swarm.directory, "next.key"), "utf8");
  await swarm.objects.patch(secrets, "quickstart-institutions", { data: { [`${newYork}.hex`]: btoa(next) } });
  expect(await rotate(previous, key)).toContain("granted");

  const [, id = ""] = /THEIR-SWARM (\w+)/.exec(await propose(governors.slice(1))) ?? [];
  expect(await cli("governance", "approve", swarm.name, id, "--sign", governors[0]!)).toContain("granted");
  expect(await rotate(next, "11".repeat(32))).toContain("second keys are required");
  // The gateway rereads its key files only every minute.
  const gateway = swarm.gateway(0);
  if (isLong) await eventually(() => expect(gateway.logs().join()).toContain("signs with another key"), 120_000);
  else await gateway.restart();
  expect(await pay(newYork, frankfurt, 2)).toBe(creditTransfer);
});
