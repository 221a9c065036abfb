/** Records a world's history at the ports of its members. */
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { decodeBlocks, decodeCheckpointPart } from "../../protocol/codec/peer-requests.ts";
import type { Ballot, Block, Certificate, Digest, SeatIndex, Vote } from "../../protocol/consensus/types.ts";
import type { Signers } from "../../protocol/crypto/quorum-certificate-verification.ts";
import { offenderOf } from "../../protocol/ledger/governance-admission.ts";
import type { Network, PeerName } from "../driver/io-interfaces.ts";
import type { DriverEvent } from "../driver/service-interfaces.ts";
import { type Electorate, electorateOf, hasQuorum } from "./epoch-voting-power.ts";
import { memoizeByBytes } from "./memoize.ts";
import { nodeOfSeat } from "./parties.ts";
import type { SimNetworkPort } from "./ports/sim-network.ts";
import type { Fact } from "./run-history-types.ts";
import type { Scenario } from "./scenario.ts";

/** A fact without its time. */
export type UntimedFact = Fact extends infer F ? (F extends Fact ? Omit<F, "at"> : never) : never;

export interface Recorder {
  readonly facts: readonly Fact[];
  readonly blocks: ReadonlyMap<Digest, Block>;
  readonly electorates: ReadonlyMap<number, Electorate>;
  record(fact: UntimedFact): void;
  /** Notes the nodes of an epoch's seats, in order. */
  seat(epoch: number, nodes: readonly number[]): void;
  /** Returns them. An epoch that has not begun is taken to be like the newest. */
  nodesIn(epoch: number): readonly number[];
  /** Wraps a member's keys and remembers what it signed. Anything else in its name is forged. */
  signers(seat: SeatIndex, signers: Signers): Signers;
  /** Wraps a correct member's port, and records what leaves and arrives while `alive` returns true. */
  port(node: number, port: SimNetworkPort, alive: () => boolean): Network;
  observe(node: number, event: DriverEvent): void;
}

const ballotKey = ({ kind, epoch, view, block }: Ballot) => `${kind} ${epoch} ${view} ${block}`;

export function createRecorder(
  now: () => number,
  { powers, faultModel }: Pick<Scenario, "powers" | "faultModel">,
  seatOf: (peer: PeerName) => SeatIndex,
  onFact: (fact: Fact) => void,
): Recorder {
  const facts: Fact[] = [];
  const blocks = new Map<Digest, Block>();
  const electorates = new Map([[0, electorateOf(powers, faultModel)]]);
  const read = memoizeByBytes(decodeGossip);
  const readBlocks = memoizeByBytes(decodeBlocks);
  /** Signatures by ballot and seat. BLS signatures are unique, so any other bytes are forged. */
  const genuine = new Map<string, Map<SeatIndex, string>>();
  /** Seats by their BLS keys, hexadecimal. */
  const holders = new Map<string, SeatIndex>();

  const seating: (readonly number[])[] = [[...powers.keys()]];
  /** The epoch that each node has entered last. */
  const epochs = new Map<number, number>();
  const nodesIn = (epoch: number) => seating[epoch] ?? seating.at(-1) ?? [];
  const nodeAt = (epoch: number, seat: number) => (nodesIn(epoch)[seat] ?? -1) as SeatIndex;

  function record(fact: UntimedFact): void {
    const whole: Fact = { at: now(), ...fact };
    facts.push(whole);
    onFact(whole);
  }

  function recordVote(node: number, from: SeatIndex, { signer, signature, ...ballot }: Vote): void {
    if (from !== nodeAt(ballot.epoch, signer)) return;
    if (genuine.get(ballotKey(ballot))?.get(from) !== toHex(signature)) return;
    record({ kind: "reached", node, ballot: plain(ballot), signers: [from] });
  }

  /** An aggregate counts as genuine if each of its signers signed. Otherwise it could not have been built. */
  function recordCertificate(node: number, { signers: seats, ...rest }: Certificate): void {
    const signers = seats.map((seat) => nodeAt(rest.epoch, seat));
    const signed = genuine.get(ballotKey(rest));
    if (hasQuorum(electorates.get(rest.epoch), signers) && signers.every((seat) => signed?.has(seat)))
      record({ kind: "reached", node, ballot: plain(rest), signers });
  }

  function recordReceived(node: number, from: SeatIndex, bytes: Uint8Array): void {
    const decoded = read(bytes);
    if (decoded.kind !== "ok") return;
    const message = decoded.value;
    if (message.kind === "vote") recordVote(node, from, message.vote);
    else if (message.kind === "certificate") recordCertificate(node, message.certificate);
    else if (message.kind === "proposal") {
      const { block } = message.proposal;
      if (!blocks.has(block.hash)) record({ kind: "saw-block", node, block: block.hash });
      blocks.set(block.hash, block);
      if (message.proposal.finalization) recordCertificate(node, message.proposal.finalization);
    }
  }

  function recordReply(node: number, protocol: string, bytes: Uint8Array): void {
    if (protocol === "fetch-blocks") {
      const reply = readBlocks(bytes);
      if (reply.kind !== "ok") return;
      for (const block of reply.value.blocks) blocks.set(block.hash, block);
      for (const each of reply.value.certificates ?? []) recordCertificate(node, each);
      if (reply.value.finalization) recordCertificate(node, reply.value.finalization);
    } else if (protocol === "fetch-checkpoint") {
      const reply = decodeCheckpointPart(bytes);
      if (reply.kind !== "ok" || !reply.value.proof) return;
      const { block, finalization } = reply.value.proof;
      blocks.set(block.hash, block);
      recordCertificate(node, finalization);
    }
  }

  function recordSent(node: number, bytes: Uint8Array): void {
    const decoded = read(bytes);
    if (decoded.kind !== "ok") throw new Error(`a correct member sent an undecodable message: ${decoded.error.reason}`);
    const message = decoded.value;
    if (message.kind === "vote") record({ kind: "sent-vote", node, ballot: plain(message.vote) });
    else if (message.kind === "proposal") {
      blocks.set(message.proposal.block.hash, message.proposal.block);
      record({ kind: "sent-proposal", node, block: message.proposal.block.hash });
    } else if (message.kind === "governance") recordEvidence(node, message.transaction);
  }

  /** A member that passes on or commits evidence has proof, even if a faulty member found it. */
  function recordEvidence(node: number, transaction: Uint8Array): void {
    const of = holders.get(offenderOf(transaction));
    if (of !== undefined) record({ kind: "accused", node, of, why: "evidence" });
  }

  function recordCommit(node: number, height: number, block: Digest): void {
    record({ kind: "final", node, height, block });
    for (const { bytes } of blocks.get(block)?.body.governance ?? []) recordEvidence(node, bytes);
  }

  /** Peak number of blocks in memory, by node. */
  const peakBlocks = new Map<number, number>();

  function recordBlocksHeld(node: number, held: number): void {
    if (held <= (peakBlocks.get(node) ?? 0)) return;
    peakBlocks.set(node, held);
    record({ kind: "holds", node, blocks: held });
  }

  return {
    facts,
    blocks,
    electorates,
    record,
    nodesIn,
    seat(epoch, nodes) {
      seating[epoch] ??= nodes;
    },
    signers(seat, signers) {
      holders.set(toHex(signers.bls.publicKey), seat);
      return {
        ...signers,
        signBallot(config, ballot) {
          const signature = signers.signBallot(config, ballot);
          if ("regions" in ballot) return signature;
          const bySeat = genuine.get(ballotKey(ballot)) ?? new Map<SeatIndex, string>();
          genuine.set(ballotKey(ballot), bySeat.set(seat, toHex(signature)));
          return signature;
        },
      };
    },
    port: (node, port, alive) => ({
      ...port,
      broadcast(bytes) {
        if (!alive()) return;
        recordSent(node, bytes);
        port.broadcast(bytes);
      },
      send(peers, bytes) {
        if (!alive()) return;
        recordSent(node, bytes);
        port.send(peers, bytes);
      },
      onBroadcast: (handler) =>
        port.onBroadcast((from, bytes) => {
          recordReceived(node, seatOf(from), bytes);
          handler(from, bytes);
        }),
      async request(peer, protocol, bytes, timeoutMs) {
        const reply = await port.request(peer, protocol, bytes, timeoutMs);
        if (reply.kind === "ok") recordReply(node, protocol, reply.bytes);
        return reply;
      },
    }),
    observe(node, event) {
      const accuse = (of: number, why: string) => record({ kind: "accused", node, of, why });
      if (event.kind === "block-final") recordCommit(node, event.height, event.block);
      else if (event.kind === "consensus" && event.event.kind === "entered-view")
        recordBlocksHeld(node, event.event.blocks);
      else if (event.kind === "consensus" && event.event.kind === "bad-vote")
        accuse(nodeAt(epochs.get(node) ?? 0, event.event.signer), `its ${event.event.voteKind} has a bad signature`);
      else if (event.kind === "equivocation") accuse(nodeOfSeat(event.offender), event.evidence);
      else if (event.kind === "peer-penalized") accuse(seatOf(event.peer), event.reason);
      else if (event.kind === "epoch") {
        const { epoch } = event;
        const powers = powersByNode(event.powers, nodesIn(epoch));
        epochs.set(node, epoch);
        if (!electorates.has(epoch)) electorates.set(epoch, electorateOf(powers, faultModel));
        record({ kind: "epoch", node, epoch, powers });
      } else if (event.kind === "quarantined") record({ kind: "quarantined", node, height: event.height });
    },
  };
}

function powersByNode(bySeat: readonly number[], nodes: readonly number[]): readonly number[] {
  const powers = new Array<number>(Math.max(...nodes) + 1).fill(0);
  for (const [seat, node] of nodes.entries()) powers[node]! += bySeat[seat] ?? 0;
  return powers;
}

const plain = ({ kind, epoch, view, block }: Ballot): Ballot => ({ kind, epoch, view, block });
