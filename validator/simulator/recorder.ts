/** Records a world's history at the ports of its members. */
import { toHex } from "../../protocol/codec/bytes.ts";
import { decodeBlocks, decodeCheckpointPart } from "../../protocol/codec/exchange.ts";
import { decodeGossip } from "../../protocol/codec/peer.ts";
import type { Ballot, Block, Certificate, Digest, SeatIndex, Vote } from "../../protocol/consensus/types.ts";
import type { Signers } from "../../protocol/crypto/certificates.ts";
import { offenderOf } from "../../protocol/ledger/standing.ts";
import type { Network, PeerName } from "../driver/ports.ts";
import type { DriverEvent } from "../driver/services.ts";
import { type Electorate, electorateOf, hasQuorum } from "./electorate.ts";
import type { Fact } from "./history.ts";
import type { SimNetworkPort } from "./ports/sim-network.ts";
import { remembering } from "./remembering.ts";
import type { Scenario } from "./scenario.ts";

/** A fact without its time. */
export type Happening = Fact extends infer F ? (F extends Fact ? Omit<F, "at"> : never) : never;

export interface Recorder {
  readonly facts: readonly Fact[];
  readonly blocks: ReadonlyMap<Digest, Block>;
  readonly electorates: ReadonlyMap<number, Electorate>;
  note(fact: Happening): void;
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
  heard: (fact: Fact) => void,
): Recorder {
  const facts: Fact[] = [];
  const blocks = new Map<Digest, Block>();
  const electorates = new Map([[0, electorateOf(powers, faultModel)]]);
  const read = remembering(decodeGossip);
  const readBlocks = remembering(decodeBlocks);
  /** Signatures by ballot and seat. BLS signatures are unique, so any other bytes are forged. */
  const genuine = new Map<string, Map<SeatIndex, string>>();
  /** Seats by their BLS keys, hexadecimal. */
  const holders = new Map<string, SeatIndex>();

  function note(fact: Happening): void {
    const whole: Fact = { at: now(), ...fact };
    facts.push(whole);
    heard(whole);
  }

  function vote(node: number, from: SeatIndex, { signer, signature, ...ballot }: Vote): void {
    if (from !== signer) return;
    if (genuine.get(ballotKey(ballot))?.get(signer) !== toHex(signature)) return;
    note({ kind: "reached", node, ballot: plain(ballot), signers: [signer] });
  }

  /** An aggregate counts as genuine if each of its signers signed. Otherwise nobody could have made it. */
  function certificate(node: number, { signers, ...rest }: Certificate): void {
    const signed = genuine.get(ballotKey(rest));
    if (hasQuorum(electorates.get(rest.epoch), signers) && signers.every((seat) => signed?.has(seat)))
      note({ kind: "reached", node, ballot: plain(rest), signers });
  }

  function gossip(node: number, from: SeatIndex, bytes: Uint8Array): void {
    const decoded = read(bytes);
    if (decoded.kind !== "ok") return;
    const message = decoded.value;
    if (message.kind === "vote") vote(node, from, message.vote);
    else if (message.kind === "certificate") certificate(node, message.certificate);
    else if (message.kind === "proposal") {
      blocks.set(message.proposal.block.hash, message.proposal.block);
      if (message.proposal.finalization) certificate(node, message.proposal.finalization);
    }
  }

  function served(node: number, protocol: string, bytes: Uint8Array): void {
    if (protocol === "fetch-blocks") {
      const reply = readBlocks(bytes);
      if (reply.kind !== "ok") return;
      for (const block of reply.value.blocks) blocks.set(block.hash, block);
      for (const each of reply.value.certificates ?? []) certificate(node, each);
      if (reply.value.finalization) certificate(node, reply.value.finalization);
    } else if (protocol === "fetch-checkpoint") {
      const reply = decodeCheckpointPart(bytes);
      if (reply.kind !== "ok" || !reply.value.proof) return;
      const { block, finalization } = reply.value.proof;
      blocks.set(block.hash, block);
      certificate(node, finalization);
    }
  }

  function said(node: number, bytes: Uint8Array): void {
    const decoded = read(bytes);
    if (decoded.kind !== "ok") throw new Error(`a correct member said what cannot be read: ${decoded.error.reason}`);
    const message = decoded.value;
    if (message.kind === "vote") {
      const { signer: _, signature: __, ...ballot } = message.vote;
      note({ kind: "said-vote", node, ballot: plain(ballot) });
    } else if (message.kind === "proposal") {
      blocks.set(message.proposal.block.hash, message.proposal.block);
      note({ kind: "said-proposal", node, block: message.proposal.block.hash });
    } else if (message.kind === "governance") endorsed(node, message.transaction);
  }

  /** A member that passes on or commits evidence has proof, even if a faulty member found it. */
  function endorsed(node: number, transaction: Uint8Array): void {
    const of = holders.get(offenderOf(transaction));
    if (of !== undefined) note({ kind: "accused", node, of, why: "evidence" });
  }

  function committed(node: number, height: number, block: Digest): void {
    note({ kind: "final", node, height, block });
    for (const { bytes } of blocks.get(block)?.body.governance ?? []) endorsed(node, bytes);
  }

  /** Most blocks in memory so far, by node. */
  const most = new Map<number, number>();

  function holds(node: number, held: number): void {
    if (held <= (most.get(node) ?? 0)) return;
    most.set(node, held);
    note({ kind: "holds", node, blocks: held });
  }

  return {
    facts,
    blocks,
    electorates,
    note,
    signers(seat, signers) {
      holders.set(toHex(signers.bls.publicKey), seat);
      return {
        ...signers,
        signBallot(config, ballot) {
          const signature = signers.signBallot(config, ballot);
          if ("region" in ballot) return signature;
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
        said(node, bytes);
        port.broadcast(bytes);
      },
      onBroadcast: (handler) =>
        port.onBroadcast((from, bytes) => {
          gossip(node, seatOf(from), bytes);
          handler(from, bytes);
        }),
      async request(peer, protocol, bytes, timeoutMs) {
        const reply = await port.request(peer, protocol, bytes, timeoutMs);
        if (reply.kind === "ok") served(node, protocol, reply.bytes);
        return reply;
      },
    }),
    observe(node, event) {
      if (event.kind === "block-final") committed(node, event.height, event.block);
      else if (event.kind === "consensus" && event.event.kind === "entered-view") holds(node, event.event.blocks);
      else if (event.kind === "consensus" && event.event.kind === "bad-vote")
        note({ kind: "accused", node, of: event.event.signer, why: `its ${event.event.voteKind} has a bad signature` });
      else if (event.kind === "equivocation")
        note({ kind: "accused", node, of: seatNamed(event.offender), why: event.evidence });
      else if (event.kind === "peer-penalized")
        note({ kind: "accused", node, of: seatOf(event.peer), why: event.reason });
      else if (event.kind === "epoch") {
        const { epoch, powers } = event;
        if (!electorates.has(epoch)) electorates.set(epoch, electorateOf(powers, faultModel));
        note({ kind: "epoch", node, epoch, powers });
      } else if (event.kind === "quarantined") note({ kind: "quarantined", node, height: event.height });
    },
  };
}

/** Returns the seat's number. Simulated swarms name their seats `seat-0` and so on. */
const seatNamed = (name: string) => Number(name.replace("seat-", ""));
const plain = ({ kind, epoch, view, block }: Ballot): Ballot => ({ kind, epoch, view, block });
