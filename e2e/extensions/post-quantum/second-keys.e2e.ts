/** A swarm follows docs/operations/post-quantum.md#second-keys. At first every signer but one bank has a second key. */
import { randomBytes, randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, vi } from "vitest";
import { fetchProof } from "../../../cli/client/fetch-payment-proof.ts";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import type { Devnet } from "../../../devnet/devnet.ts";
import type { EmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import { createSecondKeys } from "../../../devnet/second-keys.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { generateKeyFile, keyFileSigner } from "../../../lib/keys/hybrid.ts";
import { secrets } from "../../../operator/kube/kinds.ts";
import { pathOf } from "../../../operator/kube/object-types-and-accessors.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildMessage, creditBundle, creditTransfer, recordLength } from "../../../protocol/codec/payment-message.ts";
import { missingSecondSignature, secondPartLength } from "../../../protocol/codec/signature.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { maxGovernanceKeys } from "../../../protocol/ledger/genesis.ts";
import { buildInstitutionTransaction } from "../../../protocol/ledger/governance/transaction.ts";
import { decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { quickstart, startQuickstart, waitForStatus } from "../../faults/rollouts/harness.ts";

const directory = useLogDirectory("second-keys-");
const defer = useCleanup();
const home = createHome();
defer(() => home[Symbol.dispose]());
const [frankfurt, newYork] = ["QSWADEFFXXX", "QSWBUS33XXX"];
/** The largest governance set, all of which has to sign. */
const governors = Array.from({ length: maxGovernanceKeys }, (_, i) => `governor-${i}`);
const patience = { timeout: 120_000, interval: 250 };
let devnet: Devnet;

const readKey = (name: string) => readFileSync(join(home.path, name), "utf8");

beforeAll(async () => {
  for (const name of governors) writeFileSync(join(home.path, name), generateKeyFile());
  const keys = governors.map((name) => toHex(keyFileSigner(readKey(name)).publicKey));
  const genesis = { ...quickstart.spec.genesis, governance: { threshold: keys.length, keys } };
  const bics = genesis.institutions.flatMap(({ bic }: { bic: string }) => (bic === newYork ? [] : [bic]));
  const prepare = (cluster: EmbeddedCluster) => createSecondKeys(cluster, "quickstart", bics);
  devnet = await startQuickstart({ portBase: 12_400, directory, direct: true, prepare }, { genesis });
  defer(devnet.close);
  await waitForStatus(devnet, "the governance set", (status) => Boolean(status.governance), 30_000);
  const seeds = await devnet.seeds();
  for (const bic of [frankfurt, newYork]) writeFileSync(join(home.path, bic), seeds.get(bic)!);
});

async function swarm(args: readonly string[], change = {}): Promise<string> {
  const { out, err } = await home.run([...args], { input: JSON.stringify(change), env: { SWARM_DIR: directory } });
  return out + err;
}

const propose = (change: object, signers = governors) =>
  swarm(["propose", "quickstart", "-f", "-", "--sign", ...signers], change);
const rotate = (signer: string, key: string) =>
  swarm(["order", "quickstart", "-f", "-", "--sign", signer], {
    kind: "rotate-institution",
    bic: newYork,
    key,
    overlapSeconds: 0,
  });

function call(bic: string, path: string, body?: string): Promise<Response> {
  const headers = { "x-institution": bic, "content-type": "application/xml" };
  return fetch(new URL(path, devnet.view.endpoints.gateway), { headers, ...(body && { method: "POST", body }) });
}

/** Settles and delivers a file, and returns the kind of message that its proof shows. */
async function pay(bic: string, creditorAgent: string, count: number): Promise<number> {
  const payments = Array.from({ length: count }, () => ({
    uetr: randomUUID(),
    debtorAgent: bic,
    creditorAgent,
    amount: "1.00",
  }));
  const { uetr } = payments.at(-1)!;
  const file = writeFile({ messageId: uetr.slice(1), instructingAgent: bic, payments });
  await expect.poll(async () => (await call(bic, "/iso20022", file)).status, patience).toBe(202);
  await expect
    .poll(async () => (await call(bic, `/payments/${uetr}`)).json(), patience)
    .toMatchObject({ status: "ACSC" });
  await expect
    .poll(async () => (await call(creditorAgent, `/institutions/${creditorAgent}/feed`)).text(), patience)
    .toContain(uetr);
  const validators = devnet.view.links.map(({ settlement }) => settlement);
  return vi.waitFor(async () => {
    const proof = await fetchProof(validators, uetr, bic);
    if (proof.kind !== "proof") throw new Error(JSON.stringify(proof));
    return unwrap(decodeProof(proof.bytes)).kind;
  }, patience);
}

scenario("files and bundles with two signatures settle, and are delivered", async () => {
  expect(await pay(frankfurt, newYork, 3)).toBe(creditTransfer);
  expect(await pay(frankfurt, newYork, 1)).toBe(creditBundle);
});

scenario("a message or an order whose second signature was stripped is refused, with the reason", async () => {
  const { settlement, admin } = devnet.view.links[0]!;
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
  const header = { ...fields, messageKey: randomBytes(32), expiry: Date.now() + 600_000 };
  const { sign } = keyFileSigner(readKey(frankfurt));
  const stripped = (bytes: Uint8Array) => sign(bytes).subarray(0, 64);
  const firstKeyAlone = keyFileSigner(readKey(frankfurt).split("\n")[0]!).sign;
  for (const forge of [stripped, firstKeyAlone]) {
    const message = buildMessage(header, new Uint8Array(recordLength), forge);
    expect(await settlement.submit({ message })).toMatchObject({ reasonCode: "DS17", reason: missingSecondSignature });
    const order = { kind: "delegate-institution", bic: frankfurt, signedAt: Date.now() } as const;
    const { bytes: transaction } = buildInstitutionTransaction(chainId, order, forge);
    await expect(admin.submitGovernance({ transaction })).rejects.toThrow(missingSecondSignature);
  }
  const message = buildMessage(header, new Uint8Array(recordLength), sign);
  expect((await settlement.submit({ message: message.subarray(0, -secondPartLength) })).reason).toContain(
    "second signature is missing",
  );
  expect(await settlement.submit({ message })).toMatchObject({ reasonCode: "", reason: "" });
});

scenario("an operator with a second key changes the chain", async () => {
  const { epoch = 0 } = devnet.status()!;
  await devnet.patchSpec({ replicas: 5 });
  await waitForStatus(
    devnet,
    "the new seat",
    (status) => status.governance?.seats?.length === 5 && !status.membershipChange,
    180_000,
  );
  expect(devnet.status()?.epoch).toBeGreaterThan(epoch);
});

scenario("governance can require second keys only after the last bank has registered one", async () => {
  const requirement = { kind: "require-second-keys" };
  expect(await propose(requirement)).toContain(`${newYork} has none`);
  const key = (await swarm(["keygen", "next.key"])).trim();
  expect(await swarm(["keygen", "next.key"])).toContain("exists already");
  await devnet.cluster.api("administrator").request({
    method: "PATCH",
    path: pathOf(secrets, devnet.cluster.namespace, "quickstart-institutions"),
    body: { type: "application/merge-patch+json", value: { data: { [`${newYork}.hex`]: btoa(readKey("next.key")) } } },
    signal: new AbortController().signal,
    deadlineMs: 10_000,
  });
  expect(await rotate(newYork, key)).toContain("granted");
  const [, id = ""] = /THEIR-SWARM (\w+)/.exec(await propose(requirement, governors.slice(1))) ?? [];
  expect(await swarm(["approve", "quickstart", id, "--sign", governors[0]!])).toContain("granted");
  expect(await rotate("next.key", "11".repeat(32))).toContain("second keys are required");
  // The gateway rereads its key files every minute.
  await vi.waitFor(
    () =>
      expect(readFileSync(join(devnet.view.layout.logs, "quickstart-gateway-0.log"), "utf8")).toContain(
        "signs with another key",
      ),
    patience,
  );
  expect(await pay(newYork, frankfurt, 2)).toBe(creditTransfer);
});
