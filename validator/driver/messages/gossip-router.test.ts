/** What gossip costs a member before any of it reaches the core. */
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { createCooperativeScheduler } from "../../../lib/async/cooperative-scheduler.ts";
import { encodeGossip, type Gossip } from "../../../protocol/codec/gossip.ts";
import { blockWith } from "../../../protocol/codec/testing/builders.ts";
import { electLeader } from "../../../protocol/consensus/leader-election.ts";
import { roundOf } from "../../../protocol/consensus/state.ts";
import { startEpoch, step } from "../../../protocol/consensus/state-machine-step.ts";
import { asVerified } from "../../../protocol/consensus/testing/cluster.ts";
import { height, type Input, type SeatIndex, seatIndex, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import { signProposal } from "../../../protocol/crypto/proposal-verification.ts";
import { testMembers } from "../../../protocol/crypto/testing/members.ts";
import { createGossipRouter, type GossipRouterOptions } from "./gossip-router.ts";
import { createInboundQueue } from "./inbound-queue.ts";

const set = testMembers([1, 1, 1, 1]);
const { config, members } = set;
const time = { monotonic: 0, wall: 0 };
const clock = { now: () => time, after: () => () => {}, yield: () => Promise.resolve() };
const turn = view(1);
const limits = { clock, messagesPerPeer: 4, bytesPerPeer: 1 << 20 };

/**
 * A member in a view that has timed out. `inputs`: the core's inputs; `checked`: transactions looked at in proposals.
 */
function createReceiver(
  runCooperatively = createCooperativeScheduler(clock),
  round: Partial<ReturnType<typeof roundOf>> = {},
) {
  const executed = { height: height(0), root: zeroDigest, coverage: { degraded: [], modeSeq: 0 } };
  let state = startEpoch(config, seatIndex(0), executed);
  state = { ...state, rounds: new Map([[turn, { ...roundOf(state, turn), giveUp: "timeout", ...round }]]) };
  const inputs: string[] = [];
  const checked: number[] = [];
  const handle = createGossipRouter({
    clock,
    observe() {},
    membership: () => ({ config, seatOf: (name: string) => (name === "learner" ? undefined : Number(name)) }),
    keys: () => members,
    ledger: () => ({ isAdmissibleInBlock: (_: unknown, { height }: { height: number }) => checked.push(height) === 0 }),
    state: () => state,
    feed(input: Input) {
      inputs.push(input.kind);
      state = step(state, input, time).state;
    },
    runCooperatively,
    nextQuorum: { checkBlock: () => "" },
    governance: () => inputs.push("governance"),
    auditLogger: { logReceived: () => undefined },
    equivocationDetector: { receiveDirect() {}, receiveRelayed() {} },
  } as unknown as GossipRouterOptions);
  return { ...createInboundQueue({ ...limits, handle }), inputs, checked };
}

/** A proposal that no honest leader makes. `number` distinguishes several of one view. */
function proposal(proposer: SeatIndex, at: number, number: number): Uint8Array {
  const { chainId, anchor } = config;
  const header = { chainId, view: view(at), height: height(number), parent: anchor.hash, proposer, root: anchor.root };
  const block = blockWith(header, { governance: [{ bytes: Uint8Array.of(1), closesEpoch: false }] });
  const signed = signProposal(set.peer(proposer), config, { block, finalization: undefined });
  return encodeGossip({ kind: "proposal", proposal: signed });
}

test("of a leader's proposals only those of its turn are checked, and only until one is refused", async () => {
  const byzantine = electLeader(config, turn);
  const other = seatIndex((byzantine + 1) % 4);
  const { push, checked, inputs } = createReceiver();
  for (const number of [1, 2, 3]) {
    push(`${other}`, proposal(other, turn, number));
    push(`${byzantine}`, proposal(byzantine, 1_000_000, number));
    push(`${byzantine}`, proposal(byzantine, turn, number + 3));
    await setImmediate();
  }
  expect([checked, inputs]).toEqual([[4], ["invalid-proposal"]]);
});

test("a proposal's finalization counts although a copy without it came first", async () => {
  const leader = electLeader(config, turn);
  const { chainId, anchor, epoch } = config;
  const block = blockWith({ chainId, view: turn, parent: anchor.hash, proposer: leader, root: anchor.root });
  const stripped = signProposal(set.peer(leader), config, { block, finalization: undefined });
  const signers = [0, 1, 2].map(seatIndex);
  const finalization = {
    kind: "finalize",
    epoch,
    view: turn,
    block: block.hash,
    signers,
    signature: new Uint8Array(96),
  } as const;
  const { push, inputs } = createReceiver(undefined, { proposal: asVerified(stripped) });
  push(`${leader}`, encodeGossip({ kind: "proposal", proposal: { ...stripped, finalization } }));
  await setImmediate();
  expect(inputs).toEqual(["certificate"]);
});

test("messages that cost their sender nothing wait for its time share, and do not delay votes", async () => {
  const { push, inputs } = createReceiver(() => new Promise(() => {}));
  const ballot = { epoch: config.epoch, view: turn, block: zeroDigest } as const;
  const send = (from: string, message: Gossip) => push(from, encodeGossip(message));
  const certificate = { ...ballot, kind: "nullify", signers: [0, 1, 2].map(seatIndex), signature: new Uint8Array(96) };
  send("1", { kind: "governance", transaction: Uint8Array.of(1) });
  send("learner", { kind: "certificate", certificate } as Gossip);
  send("2", { kind: "vote", vote: set.vote(2, { ...ballot, kind: "nullify" }) });
  await setImmediate();
  expect(inputs).toEqual(["vote"]);
});

test("messages of the next epoch wait for it, however many another peer sends", async () => {
  const handled: string[] = [];
  const inbound = createInboundQueue({ ...limits, handle: async (from) => void handled.push(from) });
  for (let i = 0; i < 100; i++) inbound.postpone("byzantine", Uint8Array.of(i));
  inbound.postpone("honest", Uint8Array.of(1));
  expect(handled).toEqual([]);
  inbound.epochChanged();
  await setImmediate();
  expect(handled.toSorted()).toEqual(["byzantine", "byzantine", "byzantine", "byzantine", "honest"]);
});
