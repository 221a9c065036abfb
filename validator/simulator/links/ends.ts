/** The ends of links as relayers and governors see them, whether shipped validators run them or a bare ledger. */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildPacketMessage } from "../../../protocol/codec/link-packet.ts";
import { checkMessage } from "../../../protocol/codec/payment-message.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { encodePacket } from "../../../protocol/ledger/links/packet.ts";
import { trustedSetOf } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { ChainState } from "../../../protocol/ledger/state/chain-state.ts";
import type { ActionDocument } from "../../../protocol/ledger/state/governance/action.ts";
import type { Peer } from "../../../protocol/ledger/state/links/peer.ts";
import { peerOf } from "../../../protocol/ledger/state/links/peer.ts";
import { findLink, outboxHash } from "../../../protocol/ledger/state/links/state.ts";
import { proveHeight } from "../../../protocol/ledger/testing/signed-chain.ts";
import type { PacketQuery, PacketResult } from "../../driver/service-interfaces.ts";
import { trueTime, watchProcess } from "../../driver/testing/swarm.ts";
import type { Holding } from "../books/books.ts";
import { holdingsOn } from "../books/views.ts";
import type { Motion } from "../council.ts";
import type { HostileWorld } from "../world.ts";

export interface End {
  readonly name: string;
  state(): ChainState;
  /** Returns its present validators. */
  anchor(): Peer;
  /** Returns undefined if it has none to serve now. */
  packet(query: PacketQuery): PacketResult | undefined;
  submit(message: Uint8Array): void;
  /** Asks for what must be granted, unless the last request with this purpose is still open. */
  demand(purpose: string, action: ActionDocument): void;
  /** The same for what the chain may refuse. */
  propose(purpose: string, action: ActionDocument): void;
  holdings(): readonly Holding[];
}

export function shippedEnd(world: HostileWorld, name: string): End {
  const { swarm, tip, dice, running, council } = world;
  const motions = new Map<string, Motion>();
  const ask = (move: (action: ActionDocument) => Motion) => (purpose: string, action: ActionDocument) => {
    if (motions.get(purpose)?.outcome !== "open") motions.set(purpose, move(action));
  };
  return {
    name,
    state: () => tip.state,
    anchor: () => peerOf(trustedSetOf(tip.state.set, { ...tip, chainId: swarm.chain.chainId })),
    packet: (query) => (running().length > 0 ? swarm.driver(dice.pick(running())).services.packet(query) : undefined),
    submit(message) {
      const node = world.anyMember();
      const alive = watchProcess(swarm, node);
      swarm.nodes[node]?.driver?.services
        .submit(message, undefined, "")
        .catch((error: unknown) => alive() && swarm.nodes[node]?.failures.push(error));
    },
    demand: ask(council.demand),
    propose: ask(council.propose),
    holdings: () => tip.holdings,
  };
}

export function bareEnd({ swarm, others }: HostileWorld, name: string): End {
  const { chains, peer, execute, govern } = others!;
  const chain = () => chains.get(name)!;
  const now = () => trueTime(swarm.world);
  return {
    name,
    state: () => chain().ledger().state,
    anchor: () => peer(name, now()),
    packet({ name: link, copy, knownOutbox }) {
      const isIdle =
        chain().ledger().executed.height === (chain().genesis.restored?.height ?? 0) || chain().now() < now() - 60_000;
      if (isIdle || chain().ledger().state.links?.unswept) execute(name, now());
      const ledger = chain().ledger();
      const { height } = ledger.executed;
      const own = findLink(ledger.state.links, link);
      if (!own) return undefined;
      const known = { outbox: toHex(outboxHash(own.outbox)), height, time: chain().now() };
      if (known.outbox === knownOutbox) return { ...known, message: new Uint8Array(0) };
      const packet = encodePacket(ledger.outboxProof(link, height, copy)!, proveHeight(ledger, height, known.time), []);
      return { ...known, message: buildPacketMessage(own.peer.chainId, packet) };
    },
    submit: (message) => void execute(name, now(), [unwrap(checkMessage(message))]),
    demand(_, action) {
      const reason = govern(name, now(), action);
      if (reason !== "") throw new Error(`${name} refuses ${action.kind}: ${reason}`);
    },
    propose: (_, action) => void govern(name, now(), action),
    holdings: () => holdingsOn(chain().ledger().state, chain().ledger().accounts, chain().now()),
  };
}
