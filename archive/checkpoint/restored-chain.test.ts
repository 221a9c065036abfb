import { join } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { beforeAll, describe, expect, test } from "vitest";
import { type Ed25519Signer, ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { parseRecovery, signRecovery } from "../../protocol/checkpoint/recovery-statement.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { checkRecoveryStatement } from "../../protocol/ledger/restore/disaster-recovery.ts";
import { parseGenesis, type RestorePoint } from "../../protocol/ledger/state/genesis.ts";
import { messageIdKind } from "../../protocol/ledger/state/remembered-ids/kinds.ts";
import {
  createStateReceiver,
  type StateReceiverResult,
} from "../../validator/driver/catch-up/restored-state-receiver.ts";
import { openChainPosition } from "../../validator/driver/chain/chain-position.ts";
import { type Chain, ledgerFromCheckpoint } from "../../validator/driver/chain/open-ledger.ts";
import type { Store } from "../../validator/storage/types.ts";
import { withOpenVolume } from "./restore-rehearsal.ts";
import { type RecordedCheckpoint, recordCheckpoint } from "./testing/recorded-checkpoint.ts";
import type { SourceHead } from "./validator-checkpoint-reader.ts";

let recorded: RecordedCheckpoint;
let head: SourceHead;
const root = sharedFolder();
let folders = 0;
const folder = () => join(root, String(folders++));
const seeded = (name: string) => sha256(new TextEncoder().encode(name));
/** Keys: one from the recorded swarm's governance set, and an unknown one. */
const governor = ed25519Signer(seeded("governance"));
const outsider = ed25519Signer(seeded("stranger"));

beforeAll(async () => {
  recorded = await recordCheckpoint();
  const [first] = recorded.parts;
  if (first?.kind !== "head") throw new Error("no head");
  head = first;
});

const restorable = (): RestorePoint => ({
  chainId: recorded.chainId,
  height: head.height,
  stateRoot: head.block.header.root,
  settledHeight: head.height + 10,
});

/** Returns a chain of four new members that continues from the recorded one. */
function chainOf(restored = restorable(), first = 0): Chain {
  const members = [0, 1, 2, 3].map((i) => {
    const bls = blsSigner(seeded(i === first - 1 ? "bls 0" : `new bls ${i}`));
    const peer = ed25519Signer(seeded(`new peer ${i}`));
    return {
      id: `seat-${i}`,
      power: 1,
      region: "eu-west",
      blsKey: bytesToHex(bls.publicKey),
      peerKey: bytesToHex(peer.publicKey),
      proofOfPossession: bytesToHex(bls.provePossession(peer.publicKey)),
    };
  });
  const governance = { threshold: 1, keys: [bytesToHex(outsider.publicKey)] };
  const parsed = parseGenesis({ chainName: "after", time: 1_767_225_600_000, members, governance, restored });
  if (parsed.kind === "refused") throw new Error(parsed.reasons.join("; "));
  return { genesis: parsed.genesis, chainId: parsed.chainId };
}

async function sendState(
  chain: Chain,
  volume: Store,
  signers = [governor],
  allowed = chain,
): Promise<StateReceiverResult> {
  const receiver = createStateReceiver(chain, chain.genesis.restored!, volume);
  let index = 0;
  for (const part of recorded.parts) {
    if (part.kind !== "state" && part.kind !== "ids") continue;
    const result = await receiver.receivePart({ index: index++, kind: part.kind, content: part.content });
    if (result.kind !== "more") return result;
  }
  const content = Buffer.from(JSON.stringify(await signRecovery(allowed.chainId, signers)));
  return receiver.receivePart({ index, kind: "end", content });
}

describe("a restored chain's first state", () => {
  test("has the money, the history and the executed payments of the old chain, and a new set and name", async () => {
    const chain = chainOf();
    const directory = folder();
    const result = await withOpenVolume(directory, (volume) => sendState(chain, volume));
    expect(result).toEqual({ kind: "restored", height: head.height, root: head.block.header.root });
    // The volume is opened like that of a starting validator.
    await withOpenVolume(directory, async (volume) => {
      const parts = volume.recovered.checkpoint?.parts ?? [];
      const ledger = ledgerFromCheckpoint(chain, volume.ids, parts)!;
      expect(ledger.executed.height).toBe(head.height);
      expect(ledger.history.count).toBe(head.height);
      expect(ledger.state).toMatchObject({
        chainId: chain.chainId,
        set: { epoch: 0 },
        governance: { keys: [bytesToHex(governor.publicKey)] },
      });
      expect(ledger.epochConfig.members.map(({ id }) => id)).toEqual(["seat-0", "seat-1", "seat-2", "seat-3"]);
      expect(ledger.epochConfig.anchor).toMatchObject({ height: head.height, rootHeight: head.height });
      expect(volume.ids.find(1 | messageIdKind, 0, messageIdHash("m0"), 0)).toBeDefined();
      expect(ledger.state.settledPayments).toBeGreaterThan(0);
      // Gateways learn from it which heights the two chains have in common.
      const { view } = openChainPosition({ chain, store: volume, peerName: (key) => key }, "");
      expect(view.directory().restored).toEqual({ chainId: recorded.chainId, height: head.height });
    });
  });

  test("is refused without the governance set's signature, for another root, and with a key used before", async () => {
    const restore = async (chain: Chain, signers?: Ed25519Signer[]) =>
      withOpenVolume(folder(), (volume) => sendState(chain, volume, signers));
    expect(await restore(chainOf(), [outsider])).toMatchObject({
      kind: "refused",
      reason: expect.stringContaining("0 good signatures"),
    });
    const changes = [{ stateRoot: "ab".repeat(32) }, { height: head.height + 1 }, { chainId: digest("cd".repeat(32)) }];
    for (const change of changes)
      expect(await restore(chainOf({ ...restorable(), ...change }))).toMatchObject({ kind: "refused" });
    expect(await restore(chainOf(restorable(), 1))).toMatchObject({ kind: "refused" });
  });

  test("rejects out-of-order parts, and part 0 restarts the transfer", async () => {
    const chain = chainOf();
    await withOpenVolume(folder(), async (volume) => {
      const receiver = createStateReceiver(chain, chain.genesis.restored!, volume);
      const send = (index: number, kind: "state" | "end", content: Uint8Array) =>
        receiver.receivePart({ index, kind, content });
      const state = recorded.parts.find(({ kind }) => kind === "state") as { content: Uint8Array };
      expect(await send(0, "state", state.content)).toEqual({ kind: "more" });
      expect(await send(2, "state", state.content)).toMatchObject({ kind: "refused" });
      expect(await send(0, "end", new Uint8Array(0))).toMatchObject({ kind: "refused" });
    });
  });

  test("a genesis document names the chain it restores, and has no money of its own", async () => {
    const { genesis } = chainOf();
    const other = { ...restorable(), settledHeight: head.height - 1 };
    expect(parseGenesis({ ...genesis, restored: other })).toMatchObject({ kind: "refused" });
    const institutions = [{ bic: "QSWADEFFXXX", key: "ab".repeat(32) }];
    expect(parseGenesis({ ...genesis, institutions })).toMatchObject({ kind: "refused" });
  });
});

describe("the statement", () => {
  test("allows one genesis: a bank cannot use it to start a second chain with the same money", async () => {
    const agreed = chainOf();
    const lone = parseGenesis({ ...agreed.genesis, faultModel: "Crash", members: agreed.genesis.members.slice(0, 1) });
    if (lone.kind === "refused") throw new Error(lone.reasons.join());
    expect(await withOpenVolume(folder(), (volume) => sendState(lone, volume, [governor], agreed))).toEqual({
      kind: "refused",
      reason: `the recovery statement allows another genesis, ${agreed.chainId}`,
    });
    const relabelled = { ...(await signRecovery(agreed.chainId, [governor])), genesis: lone.chainId };
    const governance = { keys: [bytesToHex(governor.publicKey)], threshold: 1 };
    expect(checkRecoveryStatement(relabelled, lone.chainId, governance, verifyEd25519)).toContain("0 good signatures");
  });

  test("needs the checkpoint's governors, and those that a correction puts in their place", async () => {
    const corrections = [{ kind: "set-governance", threshold: 1, keys: [bytesToHex(outsider.publicKey)] }];
    const chain = chainOf({ ...restorable(), corrections });
    const signedBy = (...signers: Ed25519Signer[]) =>
      withOpenVolume(folder(), (volume) => sendState(chain, volume, signers));
    expect(await signedBy(outsider)).toMatchObject({ reason: expect.stringMatching(/0 good.*asks for$/) });
    expect(await signedBy(governor)).toMatchObject({ reason: expect.stringMatching(/0 good.*after the corrections/) });
    expect(await signedBy(governor, outsider)).toMatchObject({ kind: "restored" });
  });

  test("needs every key that a correction adds, also if the threshold does not", async () => {
    const keys = [governor, outsider].map(({ publicKey }) => bytesToHex(publicKey));
    const chain = chainOf({ ...restorable(), corrections: [{ kind: "set-governance", threshold: 1, keys }] });
    const signedBy = (...signers: Ed25519Signer[]) =>
      withOpenVolume(folder(), (volume) => sendState(chain, volume, signers));
    expect(await signedBy(governor)).toMatchObject({
      reason: expect.stringContaining(`${keys[1]}, which the corrections add`),
    });
    expect(await signedBy(governor, outsider)).toMatchObject({ kind: "restored" });
  });

  test("counts each key once, and has one reading", async () => {
    const { chainId } = chainOf();
    const governance = { keys: [governor, outsider].map(({ publicKey }) => bytesToHex(publicKey)), threshold: 2 };
    const twice = await signRecovery(chainId, [governor, governor]);
    const both = await signRecovery(chainId, [outsider, governor]);
    expect(checkRecoveryStatement(twice, chainId, governance, verifyEd25519)).toContain("1 good signatures of the 2");
    expect(checkRecoveryStatement(both, chainId, governance, verifyEd25519)).toBe("");
    const text = JSON.stringify(both, undefined, 2);
    expect(parseRecovery(text)).toEqual(both);
    expect(parseRecovery(text.replace('"genesis"', '"genesis": 1, "genesis"'))).toBeUndefined();
  });
});
