import { ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberLE, concatBytes } from "@noble/curves/utils.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { expect, test } from "vitest";
import { ballotBytes } from "../../../protocol/codec/certificate.ts";
import { SafetyViolationError } from "../../../protocol/consensus/certificate-handling.ts";
import { startEpoch } from "../../../protocol/consensus/state-machine-step.ts";
import type { Statement, VoteKind } from "../../../protocol/consensus/types.ts";
import { digest, epoch, seatIndex, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import { memberKeys } from "../../../protocol/crypto/bls.ts";
import { createMemoryIds } from "../../../protocol/ledger/state/remembered-ids/in-memory.ts";
import { alterProposal, type Strategy, sendVote } from "../../simulator/strategies/strategy.ts";
import { ledgerFromGenesis } from "../chain/open-ledger.ts";
import { createByzantineSwarm } from "../testing/byzantine.ts";
import { seeded } from "../testing/payment-messages.ts";
import { createSwarm, type Swarm } from "../testing/swarm.ts";
import { submitUntilAccepted } from "../testing/swarm-helpers.ts";
import { createEquivocationDetector } from "./equivocation-detector.ts";

const byzantine = 3;

/** Each Byzantine member sends one version to the first two members and another to the third. */
const [firstTwo, third] = [[0, 1].map(seatIndex), [seatIndex(2)]];

const equivocations: Record<string, Strategy["misbehave"]> = {
  "proposes two blocks": (member) => ({
    onSend(message, bytes) {
      if (message.kind !== "proposal") return member.broadcast(bytes);
      const { proposal } = message;
      const other = alterProposal(member, proposal, { time: proposal.block.header.time + 1 });
      for (const seat of firstTwo) member.send(seat, { kind: "proposal", proposal });
      member.send(seatIndex(2), { kind: "proposal", proposal: other });
    },
  }),
  "votes for a nonexistent block, too": (member) => ({
    onSend(message, bytes) {
      if (message.kind !== "vote" || message.vote.kind !== "notarize") return member.broadcast(bytes);
      sendVote(member, firstTwo, message.vote);
      sendVote(member, third, { ...message.vote, block: member.config.chainId });
    },
  }),
  "finalizes and nullifies": (member) => ({
    onSend(message, bytes) {
      if (message.kind !== "vote" || message.vote.kind !== "finalize") return member.broadcast(bytes);
      sendVote(member, firstTwo, message.vote);
      sendVote(member, third, { ...message.vote, kind: "nullify", block: zeroDigest });
    },
  }),
};

const offenders = (swarm: Swarm) =>
  swarm.nodes.flatMap(({ events }) =>
    events.flatMap((event) => (event.kind === "equivocation" ? [event.offender] : [])),
  );

test.each(Object.entries(equivocations))(
  "a member that %s, and sends each member only one version, is detected and convicted",
  async (name, misbehave) => {
    const options = { seed: 51, parameters: { idleInterval: 50 } };
    const swarm = createByzantineSwarm(byzantine, { name, misbehave }, options);
    await swarm.startAll();
    for (let i = 0; i < 3; i++) await submitUntilAccepted(swarm, i, `m${i}`);
    await swarm.until(() => offenders(swarm).length > 0, 5_000);
    // Nothing but evidence ends this epoch.
    await swarm.until(() => swarm.status(0).epoch === 1, 10_000);
    expect(new Set(offenders(swarm))).toEqual(new Set(["seat-3"]));
  },
);

/**
 * Members that compare what the Byzantine member signed in one view. `found`: their evidence and penalties against it.
 */
function createDetectors() {
  const { genesisConfig: config, chain, signersOf } = createSwarm({ seed: 52 });
  const keys = memberKeys(config);
  const at = { epoch: epoch(0), view: view(1) };
  const signedVote = (byte: string, kind: VoteKind = "notarize") => {
    const ballot = { ...at, kind, block: digest(byte.repeat(32)) };
    return { ...ballot, signer: seatIndex(byzantine), signature: signersOf(byzantine).signBallot(config, ballot) };
  };
  const found: string[] = [];
  const relayed: Statement[] = [];
  const ends: (() => void)[] = [];
  const state = startEpoch(config, seatIndex(0), ledgerFromGenesis(chain, createMemoryIds()).executed);
  const createDetector = (name: string, onRelay: (statement: Statement) => void) =>
    createEquivocationDetector({
      clock: {
        after(_, call) {
          ends.push(call);
          return () => {};
        },
      },
      send(message) {
        if (message.kind === "relayed") onRelay(message.statement);
      },
      keys: () => keys,
      state: () => state,
      isAccused: () => false,
      charge: ({ first, second }) => found.push(`${name}: ${first.kind} and ${second.kind} of ${first.signer}`),
      penalize: (peer) => found.push(`${name}: ${peer} forges`),
    });
  const other = createDetector("other", () => {});
  const one = createDetector("one", (statement) => {
    relayed.push(statement);
    other.receiveRelayed("one", statement);
  });
  return { config, one, other, signedVote, found, relayed, ends };
}

test("certificates that contradict each other end the process only after members compared who signed both", () => {
  const { one, other, signedVote, found, ends } = createDetectors();
  one.receiveDirect("byzantine", signedVote("aa"));
  other.receiveDirect("byzantine", signedVote("bb"));
  expect(found).toEqual([]);
  const certificate = { ...signedVote("aa"), signers: [] };
  one.relayBeforeExit(new SafetyViolationError("two blocks", certificate), () => found.push("ended"));
  expect(found).toEqual(["other: notarize and notarize of 3"]);
  for (const end of ends) end();
  expect(found.at(-1)).toBe("ended");
});

test.each(["before", "after"])(
  "a member that nullifies a view and sends others a finalize vote is detected, also if the nullify vote comes %s a quorum's votes",
  (order) => {
    const { one, other, signedVote, found } = createDetectors();
    other.receiveDirect("byzantine", signedVote("aa", "finalize"));
    const steps = [
      () => one.receiveDirect("byzantine", signedVote("00", "nullify")),
      () => one.certified({ ...signedVote("aa"), signers: [] }),
    ];
    for (const step of order === "before" ? steps : steps.reverse()) step();
    expect(found).toEqual(["other: finalize and nullify of 3"]);
  },
);

test.each(["aa", "bb"])("a forged vote for %s hides no genuine one", (byte) => {
  const { one, other, signedVote, found } = createDetectors();
  const forged = { signature: signedVote("cc").signature };
  other.receiveDirect("byzantine", { ...signedVote("aa"), ...forged });
  other.receiveDirect("byzantine", signedVote("aa"));
  one.certified({ ...signedVote("aa"), signers: [] });
  one.receiveDirect("byzantine", { ...signedVote(byte), ...forged });
  one.receiveDirect("byzantine", signedVote("bb"));
  expect(found).toEqual(["other: notarize and notarize of 3"]);
  one.receiveDirect("byzantine", { ...signedVote("bb"), ...forged });
  expect(found.at(-1)).toBe("one: byzantine forges");
});

/** Returns a genuine signature whose nonce the signer chose. Honest ones derive it from the message. */
function signedWith(nonce: bigint, seed: Uint8Array, message: Uint8Array): Uint8Array {
  const { Fn, BASE } = ed25519.Point;
  const { scalar, pointBytes } = ed25519.utils.getExtendedPublicKey(seed);
  const point = BASE.multiply(nonce).toBytes();
  const challenge = Fn.create(bytesToNumberLE(sha512(concatBytes(point, pointBytes, message))));
  return concatBytes(point, Fn.toBytes(Fn.create(nonce + challenge * scalar)));
}

test("a vote that its member signs repeatedly is relayed once", () => {
  const { config, one, signedVote, found, relayed } = createDetectors();
  one.certified({ ...signedVote("aa"), signers: [] });
  const message = ballotBytes(config.chainId, signedVote("bb"));
  for (const nonce of [1n, 2n, 3n])
    one.receiveDirect("byzantine", {
      ...signedVote("bb"),
      signature: signedWith(nonce, seeded(`peer ${byzantine}`), message),
    });
  expect(relayed).toHaveLength(1);
  expect(found).toEqual(["one: byzantine forges", "one: byzantine forges"]);
});
