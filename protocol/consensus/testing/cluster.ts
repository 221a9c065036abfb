/**
 * Runs cores alone in virtual time. Messages are delayed, lost or cut at random from a seed; signatures count as
 * genuine unless marked. The simulator does the same with the shipped driver and storage, at a thousand times the cost.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { createRandom } from "../../../lib/random.ts";
import { defaultParameters } from "../parameters.ts";
import { recover } from "../restart-recovery.ts";
import type { State } from "../state.ts";
import { startEpoch, step } from "../state-machine-step.ts";
import type {
  BatchReference,
  Block,
  Broadcast,
  Certificate,
  CoverageState,
  Digest,
  Effect,
  EpochConfig,
  Evidence,
  ExecutedState,
  FaultModel,
  GovernanceTransaction,
  Height,
  Input,
  Parameters,
  Proposal,
  Route,
  SeatIndex,
  Timer,
  Verified,
  View,
  Vote,
} from "../types.ts";
import { digest, epoch, height, power, seatIndex } from "../types.ts";
import { computeThresholds } from "../voting-power.ts";

export function hashOf(value: unknown): Digest {
  return digest(bytesToHex(sha256(utf8ToBytes(JSON.stringify(value)))));
}

/** Marks a value as verified, in place of `crypto/`. */
export function asVerified<T>(value: T): Verified<T> {
  return value as Verified<T>;
}

export interface ClusterOptions {
  readonly powers: readonly number[];
  readonly regions?: readonly string[];
  readonly zones?: readonly (readonly string[])[];
  readonly faultModel?: FaultModel;
  readonly parameters?: Partial<Parameters>;
  /** Seats of the primary region. */
  readonly preferred?: readonly number[];
  readonly seed: number;
  /** Probability that a message is lost. */
  readonly loss?: number;
  /** Rewrites a message between two members; undefined drops it. */
  readonly intercept?: (from: SeatIndex, to: SeatIndex, message: Broadcast) => Broadcast | undefined;
}

export function testConfig(options: Omit<ClusterOptions, "seed">): EpochConfig {
  const members = options.powers.map((units, i) => ({
    id: `seat-${i}`,
    power: power(units),
    region: options.regions?.[i] ?? `region-${i}`,
    zones: options.zones?.[i] ?? [],
    blsKey: `bls-${i}`,
    peerKey: `peer-${i}`,
  }));
  const genesis = hashOf("genesis");
  return {
    chainId: hashOf("chain"),
    epoch: epoch(0),
    members,
    faultModel: options.faultModel ?? "Byzantine",
    coverage: { requiredRegions: Object.fromEntries(members.map((member) => [member.region, 1])) },
    parameters: { ...defaultParameters, ...options.parameters },
    beacon: hashOf("beacon"),
    ...(options.preferred && { preferred: options.preferred.map(seatIndex) }),
    anchor: { hash: genesis, height: height(0), time: 1_000, rootHeight: height(0), root: hashOf("root 0") },
  };
}

interface Node {
  readonly seat: SeatIndex;
  state: State;
  up: boolean;
  /** Coverage state in the node's ledger. */
  coverage: CoverageState;
  readonly timers: Map<Timer, symbol>;
  readonly disk: {
    votes: Map<string, Vote>;
    proposals: Map<View, Proposal>;
    blocks: Map<Digest, Block>;
    final: { block: Block; finalization: Certificate }[];
  };
}

export interface Cluster {
  readonly config: EpochConfig;
  readonly nodes: readonly Node[];
  readonly evidence: { readonly at: SeatIndex; readonly evidence: Evidence; readonly offender: SeatIndex }[];
  readonly trace: string[];
  now(): number;
  /** Runs until the condition holds. Throws with the end of the trace when virtual time passes the limit. */
  until(condition: () => boolean, limitMs: number): void;
  runFor(ms: number): void;
  /** Creates a batch by `creator` that every live node holds at once. */
  batch(creator: number, zone?: string): BatchReference;
  governance(transaction: GovernanceTransaction): void;
  input(seat: number, input: Input): void;
  crash(seat: number): void;
  restart(seat: number): void;
  /** Cuts (or heals) the link in one direction. */
  link(from: number, to: number, up: boolean): void;
  chain(seat: number): readonly Digest[];
  settled(seat: number): number;
  height(seat: number): number;
}

export function createCluster(options: ClusterOptions): Cluster {
  const config = testConfig(options);
  const random = createRandom(options.seed);
  const cut = new Set<string>();
  const batches = new Map<Digest, BatchReference>();
  const allBlocks = new Map<Digest, Block>();
  const evidence: Cluster["evidence"] = [];
  const trace: string[] = [];
  const time = createTimeline();
  const { at } = time;
  const initialCoverage: CoverageState = { modeSeq: 0, degraded: [] };
  const initialExecuted = { height: height(0), root: config.anchor.root, coverage: initialCoverage };
  const nodes: Node[] = config.members.map((_, i) => ({
    seat: seatIndex(i),
    state: startEpoch(config, seatIndex(i), initialExecuted),
    up: true,
    coverage: initialCoverage,
    timers: new Map(),
    disk: { votes: new Map(), proposals: new Map(), blocks: new Map(), final: [] },
  }));

  function feed(node: Node, input: Input): void {
    if (!node.up) return;
    const result = step(node.state, input, { monotonic: time.now(), wall: 1_000_000 + time.now() });
    node.state = result.state;
    for (const effect of result.effects) perform(node, effect);
  }

  function send(node: Node, message: Broadcast, to?: Route): void {
    for (const peer of nodes) {
      if (typeof to === "object" && !to.includes(peer.seat)) continue;
      if (peer === node || cut.has(`${node.seat}>${peer.seat}`) || random() < (options.loss ?? 0)) continue;
      const delivered = options.intercept ? options.intercept(node.seat, peer.seat, message) : message;
      if (delivered) at(1 + 4 * random(), () => feed(peer, toInput(node.seat, delivered)));
    }
  }

  const later = (node: Node, input: Input) => at(0, () => feed(node, input));
  const by = ({ seat }: Node) => ({ signer: seat, signature: new Uint8Array(0) });

  function perform(node: Node, effect: Effect): void {
    switch (effect.kind) {
      case "cast": {
        const vote = { ...effect.ballot, ...by(node) };
        node.disk.votes.set(`${vote.kind} ${vote.view}`, vote);
        if (effect.block) node.disk.blocks.set(effect.block.hash, effect.block);
        later(node, { kind: "vote", from: node.seat, vote });
        send(node, { kind: "vote", vote }, effect.to);
        return;
      }
      case "cast-region": {
        const vote = { ...effect.ballot, ...by(node) };
        later(node, { kind: "region-vote", from: node.seat, vote });
        send(node, { kind: "region-vote", vote });
        return;
      }
      case "propose": {
        const header = { ...effect.header, bodyHash: hashOf(effect.body), reveal: undefined };
        const block: Block = { hash: hashOf(header), header, body: effect.body };
        allBlocks.set(block.hash, block);
        const proposal: Proposal = { block, signature: new Uint8Array(0), finalization: effect.finalization };
        node.disk.proposals.set(header.view, proposal);
        later(node, { kind: "proposal", from: node.seat, proposal: asVerified(proposal) });
        send(node, { kind: "proposal", proposal });
        return;
      }
      case "assemble-region": {
        const by = { signers: effect.votes.map(({ signer }) => signer), signature: new Uint8Array(0) };
        return later(node, { kind: "region-proven", certificate: asVerified({ ...effect.ballot, ...by }) });
      }
      case "assemble":
      case "extend":
      case "verify-certificate":
      case "verify-activity":
      case "verify-vote":
        return later(node, fakeVerify(config, effect));
      case "broadcast":
        return send(node, effect.message, effect.to);
      case "set-timer": {
        const id = Symbol(effect.timer);
        node.timers.set(effect.timer, id);
        const { timer, view } = effect;
        return at(effect.milliseconds, () => {
          if (node.timers.get(timer) === id) feed(node, { kind: "timer", timer, view });
        });
      }
      case "clear-timer":
        node.timers.delete(effect.timer);
        return;
      case "certify-batch":
      case "drop-batches":
        return;
      case "fetch-batches":
        for (const batch of effect.batches) at(5, () => feed(node, { kind: "batch-held", batch, creator: undefined }));
        return;
      case "fetch-blocks":
        return at(5 + 5 * random(), () => {
          const blocks = blocksTo(allBlocks, config.anchor.hash, effect.tip, effect.above);
          feed(node, { kind: "blocks", blocks, finalization: undefined });
        });
      case "fetch-views":
        return at(5 + 5 * random(), () => {
          const reached = nodes.filter((peer) => peer.up && !cut.has(`${peer.seat}>${node.seat}`));
          feed(node, { kind: "views", certificates: certificatesOf(reached, effect.above, effect.below) });
        });
      case "commit": {
        node.disk.final.push({ block: effect.block, finalization: effect.finalization });
        const { block } = effect;
        return at(1, () => execute(node, block));
      }
      case "report-evidence":
        evidence.push({ at: node.seat, evidence: effect.evidence, offender: effect.offender });
        return;
      case "observe":
        trace.push(`${time.now().toFixed(1)} ${node.seat} ${JSON.stringify(effect.event)}`);
        return;
      case "settle":
      case "quarantine":
        trace.push(`${time.now().toFixed(1)} ${node.seat} ${effect.kind} ${effect.height}`);
        return;
      case "keep-certificate":
        return;
      default:
        effect satisfies never;
    }
  }

  function execute(node: Node, block: Block): void {
    if (!node.up) return;
    for (const change of block.body.coverage) {
      if (change.certificate.modeSeq !== node.coverage.modeSeq) continue;
      const others = node.coverage.degraded.filter((region) => !change.regions.includes(region));
      const degraded = change.kind === "degrade-region" ? [...others, ...change.regions].sort() : others;
      node.coverage = { modeSeq: node.coverage.modeSeq + 1, degraded };
    }
    const { height } = block.header;
    feed(node, { kind: "executed", height, root: hashOf(`root ${height}`), coverage: node.coverage });
  }

  function restart(node: Node): void {
    node.up = true;
    node.timers.clear();
    node.state = recoverNode(config, node, initialExecuted);
    for (const batch of batches.values()) feed(node, { kind: "batch-held", batch, creator: undefined });
    feed(node, { kind: "start" });
  }

  function batch(creator: number, zone = ""): BatchReference {
    const reference: BatchReference = { digest: hashOf(["batch", batches.size]), payments: 10, bytes: 1_000, zone };
    batches.set(reference.digest, reference);
    for (const node of nodes)
      at(2 * random(), () => feed(node, { kind: "batch-held", batch: reference, creator: seatIndex(creator) }));
    return reference;
  }

  for (const node of nodes) at(random(), () => feed(node, { kind: "start" }));
  const nodeAt = (seat: number) => {
    const node = nodes[seat];
    if (!node) throw new Error(`no seat ${seat}`);
    return node;
  };
  return {
    config,
    nodes,
    evidence,
    trace,
    now: time.now,
    until(condition, limitMs) {
      if (!time.until(condition, time.now() + limitMs))
        throw new Error(`not reached in ${limitMs} ms:\n${trace.slice(-40).join("\n")}`);
    },
    runFor(ms) {
      time.until(() => false, time.now() + ms);
    },
    batch,
    governance(transaction) {
      for (const node of nodes) at(random(), () => feed(node, { kind: "governance", transaction, chargedTo: "" }));
    },
    input: (seat, input) => feed(nodeAt(seat), input),
    crash(seat) {
      nodeAt(seat).up = false;
    },
    restart: (seat) => restart(nodeAt(seat)),
    link(from, to, up) {
      if (up) cut.delete(`${from}>${to}`);
      else cut.add(`${from}>${to}`);
    },
    chain: (seat) => nodeAt(seat).disk.final.map(({ block }) => block.hash),
    settled: (seat) => nodeAt(seat).state.coverage.settled,
    height: (seat) => nodeAt(seat).state.finalized.height,
  };
}

/**
 * Virtual time. Events run in the order in which they are due, and events due at the same time in the order in which
 * they were scheduled.
 */
function createTimeline() {
  const events: { readonly at: number; readonly run: () => void }[] = [];
  let now = 0;
  return {
    now: () => now,
    at(delay: number, run: () => void): void {
      const event = { at: now + delay, run };
      const next = events.findLastIndex(({ at }) => at <= event.at) + 1;
      events.splice(next, 0, event);
    },
    /** Returns false if virtual time reaches `limit` before the condition holds. */
    until(condition: () => boolean, limit: number): boolean {
      while (!condition()) {
        const [event] = events;
        if (!event || event.at > limit) {
          now = Math.max(now, limit);
          return false;
        }
        events.shift();
        now = event.at;
        event.run();
      }
      return true;
    },
  };
}

function toInput(from: SeatIndex, message: Broadcast): Input {
  if (message.kind === "vote") return { kind: "vote", from, vote: message.vote };
  if (message.kind === "region-vote") return { kind: "region-vote", from, vote: message.vote };
  if (message.kind === "certificate") return { kind: "certificate", from, certificate: message.certificate };
  return { kind: "proposal", from, proposal: asVerified(message.proposal) };
}

type VerifierEffect = Extract<Effect, { kind: "assemble" | "extend" | `verify-${string}` }>;

/** Answers in place of `crypto/`: an empty signature is genuine. */
function fakeVerify({ members, faultModel }: EpochConfig, effect: VerifierEffect): Input {
  const isGenuine = ({ signature }: Vote | Certificate) => signature.length === 0;
  if (effect.kind === "verify-activity")
    return { kind: isGenuine(effect.vote) ? "activity-verified" : "activity-refused", vote: asVerified(effect.vote) };
  if (effect.kind === "verify-vote") {
    const { vote } = effect;
    return isGenuine(vote) ? { kind: "vote-verified", vote: asVerified(vote) } : { kind: "vote-refused", vote };
  }
  if (effect.kind === "verify-certificate") {
    const { certificate, from } = effect;
    const signed = certificate.signers.reduce((sum, seat) => sum + (members[seat]?.power ?? 0), 0);
    return signed >= computeThresholds(members, faultModel).quorum && isGenuine(certificate)
      ? { kind: "certificate-verified", certificate: asVerified(certificate) }
      : { kind: "certificate-refused", from, certificate };
  }
  const bad = effect.votes.filter((vote) => !isGenuine(vote)).map(({ signer }) => signer);
  if (effect.kind === "assemble" && bad.length > 0) return { kind: "assembly-refused", ballot: effect.ballot, bad };
  const none = { signers: [], signature: new Uint8Array(0) };
  const base = effect.kind === "extend" ? effect.certificate : { ...effect.ballot, ...none };
  const signers = [...new Set([...base.signers, ...effect.votes.map(({ signer }) => signer)])].sort((a, b) => a - b);
  return { kind: "assembled", certificate: asVerified({ ...base, signers }) };
}

function blocksTo(all: ReadonlyMap<Digest, Block>, anchor: Digest, tip: Digest, above: Height): readonly Block[] {
  const blocks: Block[] = [];
  for (let hash = tip; hash !== anchor;) {
    const block = all.get(hash);
    if (!block || block.header.height <= above - 2) break;
    blocks.push(block);
    hash = block.header.parent;
  }
  return blocks.reverse();
}

function certificatesOf(nodes: readonly Node[], above: View, below: View): readonly Verified<Certificate>[] {
  const known = nodes.flatMap(({ state }) => [...state.rounds.values()]);
  return known
    .filter(({ view }) => view > above && view < below)
    .flatMap(({ notarization, nullification }) => [notarization, nullification])
    .filter((certificate) => certificate !== undefined);
}

/** Returns the core's state after a restart from the node's disk. */
function recoverNode(config: EpochConfig, { seat, disk, coverage }: Node, initial: ExecutedState): State {
  const last = disk.final.at(-1);
  const { height: at = height(0) } = last?.block.header ?? {};
  const executed = last ? { height: at, root: hashOf(`root ${at}`), coverage } : initial;
  return recover(config, seat, {
    votes: [...disk.votes.values()],
    proposals: [...disk.proposals.values()].map((proposal) => asVerified(proposal)),
    statements: [
      ...disk.votes.values(),
      ...[...disk.proposals.values()].map(({ block: { hash, header } }) => {
        const { epoch, view } = header;
        return { kind: "proposal", epoch, view, block: hash } as const;
      }),
    ],
    blocks: [...disk.blocks.values()].filter((block) => block.header.height > executed.height),
    certificates: [],
    finalized: last && { block: last.block, finalization: asVerified(last.finalization) },
    settled: height(Math.max(0, at - 8)),
    unsettled: disk.final.slice(-8).map(({ block }) => block),
    executed: [executed],
  });
}

/** Asserts that every two chains agree as far as both go. Throws at the first difference. */
export function assertAgreement(cluster: Cluster): void {
  const chains = cluster.nodes.map((node) => cluster.chain(node.seat));
  for (const [i, a] of chains.entries()) {
    for (const b of chains.slice(i + 1)) {
      const common = Math.min(a.length, b.length);
      for (let h = 0; h < common; h++) if (a[h] !== b[h]) throw new Error(`chains differ at height ${h + 1}`);
    }
  }
}
