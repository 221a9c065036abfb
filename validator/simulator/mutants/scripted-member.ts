/** A faulty member: it has a seat's keys, and the scenario decides what it sends. */
import { sealBlock } from "../../../protocol/codec/block.ts";
import { decodeGossip, encodeGossip, type Gossip } from "../../../protocol/codec/gossip.ts";
import { electLeader } from "../../../protocol/consensus/leader-election.ts";
import type { Ballot, Block, Header, Proposal, SeatIndex, Vote } from "../../../protocol/consensus/types.ts";
import { height, seatIndex, view as toView } from "../../../protocol/consensus/types.ts";
import { signProposal } from "../../../protocol/crypto/proposal-verification.ts";
import type { Harness } from "./harness.ts";

export interface ScriptedMember {
  readonly seat: SeatIndex;
  leads(view: number): boolean;
  /** Builds an empty block of this seat on the parent. It is valid unless `change` makes it invalid. */
  propose(view: number, parent: Block, change?: Partial<Header>): Proposal;
  vote(ballot: Pick<Ballot, "kind" | "view" | "block">): Vote;
  /** Notarizes and finalizes the block. Without such signs of life, the others skip this member's views. */
  support(block: Block): void;
  /** Sends to these seats, or to all. */
  send(message: Gossip, to?: readonly number[]): void;
}

/** Plays a seat of `options.faulty`. `onGossip` gets the others' messages. */
export function createScriptedMember(
  harness: Harness,
  at: number,
  onGossip: (message: Gossip) => void,
): ScriptedMember {
  const { swarm } = harness;
  const config = swarm.genesisConfig;
  const seat = seatIndex(at);
  const node = swarm.nodes[at];
  if (!node) throw new Error(`no seat ${at}`);
  const signers = swarm.signersOf(at);
  const port = swarm.network.join(node.name);
  port.setPeers(swarm.nodes.filter((other) => other !== node).map(({ name }) => ({ peer: name, addresses: [] })));
  port.onBroadcast((_from, bytes) => {
    const decoded = decodeGossip(bytes);
    if (decoded.kind === "ok") onGossip(decoded.value);
  });
  let recipients: readonly number[] | undefined;
  harness.intercept((from, to, _message, bytes) =>
    from === seat && recipients && !recipients.includes(to) ? undefined : bytes,
  );

  return {
    seat,
    leads: (view) => electLeader(config, toView(view)) === seat,
    propose(view, parent, change = {}) {
      const { header } = parent;
      const wall = Math.floor(node.clock.now().wall);
      const next = {
        ...header,
        view: toView(view),
        height: height(header.height + 1),
        parentView: header.view,
        parent: parent.hash,
        time: Math.max(header.time + 1, wall),
        proposer: seat,
        closing: false,
        ...change,
      };
      const reveal = view % config.parameters.revealInterval === 0 ? signers.bls.signReveal(config, next) : undefined;
      const block = sealBlock(next, { batches: [], governance: [], coverage: [] }, reveal);
      return signProposal(signers.peer, config, { block, finalization: undefined });
    },
    vote(given) {
      const ballot: Ballot = { ...given, epoch: config.epoch };
      return { ...ballot, signer: seat, signature: signers.signBallot(config, ballot) };
    },
    support({ header: { view }, hash: block }) {
      for (const kind of ["notarize", "finalize"] as const)
        this.send({ kind: "vote", vote: this.vote({ kind, view, block }) });
    },
    send(message, to) {
      recipients = to;
      port.broadcast(encodeGossip(message));
      recipients = undefined;
    },
  };
}
