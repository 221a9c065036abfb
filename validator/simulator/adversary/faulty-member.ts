/** Makes a member with a correct driver follow a plan, by standing between the driver, its core and its network. */
import { decodeGossip, encodeGossip, type Gossip } from "../../../protocol/codec/gossip.ts";
import { electLeader } from "../../../protocol/consensus/leader-election.ts";
import { roundOf, type State } from "../../../protocol/consensus/state.ts";
import { type Input, view as toView, type View, zeroDigest } from "../../../protocol/consensus/types.ts";
import { currentTimeout } from "../../../protocol/consensus/view-timers.ts";
import type { Signers } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import type { Network, PeerName } from "../../driver/io-interfaces.ts";
import type { DriverContext } from "../../driver/options.ts";
import { type Audience, audiences, delayOf, type Kind, type Plan, type Situation } from "./plan.ts";

interface Conspiracy {
  readonly plan: Plan;
  /** Seats. A faulty member holds nothing back from another. */
  readonly faulty: readonly number[];
  readonly signers: Signers;
}

/** Returns the context for a faulty member's driver. */
export function followPlan(context: DriverContext, conspiracy: Conspiracy): DriverContext {
  const release = createRelease(context, conspiracy);
  const feed = conspiracy.plan.censors ? createCensoringFeed(context, conspiracy.faulty) : context.feed;
  const sendExtras = createExtras(context, conspiracy.signers, release);
  return {
    ...context,
    network: holdBack(context, release),
    // The member may sign votes that its core never cast, and must not take them for signs of a stale volume.
    signingGuard: { ...context.signingGuard, lacks: () => false },
    feed(input, onAccepted) {
      if (input.kind === "start") context.replaceCore(withIdleInterval(context.state(), conspiracy.plan.emptyAfterMs));
      feed(input, onAccepted);
      sendExtras();
    },
  };
}

/** Returns the state of a leader that waits this long for payments, ms. */
function withIdleInterval(state: State, idleInterval: number): State {
  return { ...state, config: { ...state.config, parameters: { ...state.config.parameters, idleInterval } } };
}

/** Calls `send` when the plan lets this peer have such a message of this view, or never. */
type Release = (kind: Kind, view: View, peer: PeerName, send: () => void) => void;

function createRelease({ state, clock, membership }: DriverContext, { plan, faulty }: Conspiracy): Release {
  const leaderOf = (view: number) => electLeader(state().config, toView(Math.max(1, view)));
  const isFaulty = (view: number) => faulty.includes(leaderOf(view));
  function situationOf(view: number): Situation {
    if (isFaulty(view) && !isFaulty(view + 1)) return "last-faulty";
    if (isFaulty(view)) return [2, 3, 4].every((ahead) => isFaulty(view + ahead)) ? "faulty" : "late-faulty";
    return isFaulty(view - 1) ? "first-correct" : "correct";
  }
  function audienceOf(view: number, seat: number): Audience {
    if (isFaulty(view)) return audienceOf(view + 1, seat);
    return seat === leaderOf(view) ? "leader" : audiences[1 + (seat % 3)]!;
  }
  /** The member never signs both: it would be convicted, and lead no more. */
  const contradicts = (kind: Kind, view: View) =>
    kind === "finalize" && audiences.some((to) => delayOf(plan, situationOf(view), "early-nullify", to) !== "forever");
  return (kind, view, peer, send) => {
    if (contradicts(kind, view)) return;
    const seat = membership().seatOf(peer);
    if (seat === undefined || faulty.includes(seat)) return kind === "early-nullify" ? undefined : send();
    const delay = delayOf(plan, situationOf(view), kind, audienceOf(view, seat));
    if (delay === "forever") return;
    const milliseconds = "ms" in delay ? delay.ms : delay.timeouts * currentTimeout(state());
    if (milliseconds === 0) send();
    else clock.after(milliseconds, send);
  };
}

function classify(message: Gossip | undefined, current: View): readonly [Kind, View] {
  if (message?.kind === "proposal") return ["proposal", message.proposal.block.header.view];
  if (message?.kind === "vote") return [message.vote.kind, message.vote.view];
  if (message?.kind === "certificate") return ["certificate", message.certificate.view];
  return [message?.kind === "batch" ? "batch" : "other", current];
}

function holdBack({ network, state, membership }: DriverContext, release: Release): Network {
  function send(peers: readonly PeerName[], bytes: Uint8Array): void {
    const decoded = decodeGossip(bytes);
    const [kind, view] = classify(decoded.kind === "ok" ? decoded.value : undefined, state().view);
    for (const peer of peers) release(kind, view, peer, () => network.send([peer], bytes));
  }
  const released = (kind: Kind, peer: PeerName) =>
    new Promise<void>((resolve) => release(kind, state().view, peer, resolve));
  return {
    ...network,
    send,
    broadcast: (bytes) => send(peersOf(membership), bytes),
    async request(peer, protocol, ...rest) {
      if (protocol === "batch") await released("batch", peer);
      return network.request(peer, protocol, ...rest);
    },
    onRequest: (answer) =>
      network.onRequest((from, ...asked) => released("answer", from).then(() => answer(from, ...asked))),
  };
}

const peersOf = (membership: DriverContext["membership"]) => membership().others.map(({ peer }) => peer);

/** Returns a function that lets the plan send the extras of each view, once the core has entered it. */
function createExtras({ state, network, membership }: DriverContext, signers: Signers, release: Release): () => void {
  let offeredIn = "";
  function offer(kind: Kind, view: View, message: () => Gossip): void {
    for (const peer of peersOf(membership))
      release(kind, view, peer, () => network.send([peer], encodeGossip(message())));
  }
  return () => {
    const { config, view, self: signer } = state();
    if (offeredIn === `${config.epoch} ${view}` || signer === undefined) return;
    offeredIn = `${config.epoch} ${view}`;
    const { notarization: certificate } = roundOf(state(), toView(view - 1));
    if (certificate) offer("notarization", certificate.view, () => ({ kind: "certificate", certificate }));
    const ballot = { kind: "nullify", epoch: config.epoch, view, block: zeroDigest } as const;
    offer("early-nullify", view, () => ({
      kind: "vote",
      vote: { ...ballot, signer, signature: signers.signBallot(config, ballot) },
    }));
  };
}

/** Returns a feed that lets the core vote for correct members' batches, but never propose them. */
function createCensoringFeed({ state, feed, clock }: DriverContext, faulty: readonly number[]): DriverContext["feed"] {
  const isCensored = (input: Input) => input.kind === "batch-held" && !faulty.includes(input.creator ?? -1);
  return function censor(input, onAccepted) {
    // A hint would make the core fetch the batch and propose it.
    if (input.kind === "batch-hinted") return;
    if (input.kind !== "batch-held" || !isCensored(input)) return feed(input, onAccepted);
    const { leader, own } = roundOf(state(), state().view);
    // The core would propose the batch in the very step in which it learns of it.
    if (leader === state().self && !own.proposed) return void clock.after(10, () => censor(input, onAccepted));
    feed(input, onAccepted);
    Object.assign(state().payload.get(input.batch.digest) ?? {}, { readyAt: Number.POSITIVE_INFINITY });
  };
}
