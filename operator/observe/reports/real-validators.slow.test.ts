/** The report collector and the governance client against real validators, in place of their paused operator. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { hybridSigner } from "../../../lib/keys/hybrid.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildInstitutionTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { provePeerKey } from "../../../protocol/ledger/state/membership/peer-proof.ts";
import { waitForBlocks } from "../../../testkit/faults/blocks.ts";
import { useSwarm } from "../../../testkit/scenario.ts";
import { eventually } from "../../../testkit/wait.ts";
import { operatorSubject } from "../../objects/names.ts";
import type { MemberChange, Transaction } from "../../plan/governance-transaction-types.ts";
import { createGovernanceClient } from "../governance-client.ts";
import { createReportCollector, type ReportCollector } from "./report-collector.ts";

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });
const shared = useSwarm("quickstart", { gateway: { replicas: 0 }, archive: null });

/** Returns a collector that does not know the chain yet, and the identities whose changes it has announced. */
async function connect() {
  const swarm = await shared();
  await swarm.patchSpec({ paused: true });
  const tls = await swarm.issue(operatorSubject);
  const changes: string[] = [];
  const collector = createReportCollector({
    site: swarm.name,
    credentials: () => tls,
    onChange: (identity) => changes.push(identity),
    statusEveryMs: 200,
    roundEveryMs: 400,
  });
  onTestFinished(collector.close);
  collector.setTargets(swarm.validators().map(({ name, url }) => ({ identity: name, podUid: `uid of ${name}`, url })));
  return { swarm, collector, changes, genesis: readFileSync(swarm.view.layout.genesis, "utf8") };
}

/** Returns the current set, once all four validators have proven it and see each other vote. */
function provenSet(collector: ReportCollector, minEpoch = 0) {
  return eventually(() => {
    const reports = collector.reports();
    expect(reports.map(({ liveMembers }) => liveMembers.length)).toEqual([4, 4, 4, 4]);
    const proven = reports.map(({ sets }) => {
      assert(sets.kind === "verified" && sets.value.current.epoch >= minEpoch);
      return sets.value.current;
    });
    return proven[0]!;
  });
}

async function govern() {
  const { swarm, collector, genesis } = await connect();
  collector.setGenesis(genesis);
  const signer = hybridSigner(Buffer.from((await swarm.seeds()).get("")!, "hex"));
  return {
    collector,
    set: await provenSet(collector),
    governor: createGovernanceClient(swarm.name, signer, collector),
  };
}

test("before genesis only statuses and keys are reported; with it, everything is proven", async () => {
  const { swarm, collector, genesis } = await connect();
  const identity = swarm.validator(0).name;
  const unproven = { role: "validator", voting: true, keys: { kind: "verified" }, height: { kind: "unverified" } };
  await eventually(() => expect(collector.reports()).toMatchObject(Array(4).fill(unproven)));
  expect(collector.setGenesis("{}")).toContain("genesis.chainName");
  expect(collector.setGenesis(genesis)).toBe("");
  const set = await provenSet(collector);
  expect(set.members).toMatchObject(swarm.validators().map(({ seat }) => ({ id: seat, managed: true })));
  expect(set.parameters["checkpointInterval"]).toBe(200);
  const report = collector.report(identity)!;
  expect(report).toMatchObject({ identity, podUid: `uid of ${identity}`, root: { kind: "verified" } });
  expect(Math.abs(Date.now() - report.observedAt)).toBeLessThan(15_000);
});

// Before the learner is admitted, which keeps the chain ticking too.
test("the chain is kept from resting for a canary", async () => {
  const { swarm, collector, genesis } = await connect();
  collector.setGenesis(genesis);
  await provenSet(collector);
  const status = () => swarm.validator(0).admin.getStatus({});
  await eventually(async () => expect((await status()).restedMs).toBeGreaterThan(2_000));
  collector.keepTicking(true);
  const { finalizedHeight } = await status();
  // One request lasts for five blocks, so a rest would show before these are made.
  let longestRestMs = 0;
  await eventually(async () => {
    const now = await status();
    if (now.finalizedHeight > finalizedHeight) longestRestMs = Math.max(longestRestMs, now.restedMs);
    expect(now.finalizedHeight).toBeGreaterThan(finalizedHeight + 10n);
  });
  expect(longestRestMs).toBeLessThan(5_000);
});

test("a learner is admitted only in the current epoch, and the outcome is proven", async () => {
  const { collector, governor, set } = await govern();
  const learner = "quickstart-eu-west-0-g2";
  const seat = "quickstart-eu-west-0";
  const peer = ed25519Signer(randomBytes(32));
  const peerKey = toHex(peer.publicKey);
  const peerProof = provePeerKey(peer, { chainName: "quickstart", site: "quickstart", seat });
  const admit = [{ seat, learner, peerKey, peerProof }];
  const admission: Transaction = {
    id: "admit",
    epoch: set.epoch,
    body: { kind: "change-learners", admit, dismiss: [] },
  };
  expect(await governor.submit({ ...admission, epoch: set.epoch + 1 })).toMatchObject({ kind: "other-epoch" });
  expect(await governor.submit(admission)).toMatchObject({ kind: "submitted" });
  expect((await provenSet(collector, set.epoch + 1)).learners).toEqual([{ id: learner, peerKey }]);
  const granted = { kind: "verified", value: [{ id: "admit", outcome: "granted" }] };
  await eventually(() => expect(collector.reports()[1]?.outcomes).toMatchObject(granted));
});

test("a new key without its proof is not signed, and a change above F is refused with the chain's sentence", async () => {
  const { governor, set } = await govern();
  const current = set.members.map(({ id, power, region, zones, blsKey, peerKey }): MemberChange => {
    return { id, power, region, zones, keys: { blsKey, peerKey }, proofOfPossession: undefined };
  });
  const submit = (id: string, members: readonly MemberChange[]) =>
    governor.submit({
      id,
      epoch: set.epoch,
      body: { kind: "set-members", members, requiredRegions: { "eu-west": 1 } },
    });
  const keys = { blsKey: "ab".repeat(48), peerKey: "cd".repeat(32) };
  const newcomer = { ...current[0]!, id: "quickstart-eu-west-1", keys };
  expect(await submit("grow", [...current, newcomer])).toMatchObject({ kind: "not-possible" });
  expect(await submit("shrink", current.slice(0, 2))).toMatchObject({
    kind: "not-taken",
    message: expect.stringContaining("the change would move 24 voting power, more than the 7 that the chain can lose"),
  });
});

test("a user's transaction that validators refuse has their reason after one submission", async () => {
  const { governor, collector } = await govern();
  const action = { kind: "delegate-institution", bic: "NONEDEFFXXX", signedAt: Date.now() } as const;
  const { bytes } = buildInstitutionTransaction(collector.lightClient()!.chainId, action, () => new Uint8Array(64));
  expect((await governor.relay([{ id: "1", bytes }]))[0]).toMatchObject({
    outcome: "Refused",
    message: "Validators refuse the transaction: NONEDEFFXXX is unknown or suspended.",
  });
});

test("an idle swarm costs only its statuses", async () => {
  const { swarm, collector, changes, genesis } = await connect();
  collector.setGenesis(genesis);
  await provenSet(collector);
  await waitForBlocks(swarm, 2);
  const notified = changes.length;
  const checked = collector.lightClient()!.checked();
  await waitForBlocks(swarm, 8);
  // Eight blocks bring nothing that a planner acts on, and no certificate is checked after the current round.
  expect(changes.slice(notified)).toEqual([]);
  expect(collector.lightClient()!.checked()).toBeLessThanOrEqual(checked + collector.reports().length);
});
