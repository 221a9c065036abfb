/** One member on its own; the test plays its peers. */
import { electLeader } from "../leader-election.ts";
import type { State } from "../state.ts";
import { startEpoch, step } from "../state-machine-step.ts";
import type {
  Block,
  Certificate,
  Effect,
  EpochConfig,
  Input,
  Observation,
  Proposal,
  SeatIndex,
  Vote,
  VoteKind,
} from "../types.ts";
import { height, seatIndex, view, zeroDigest } from "../types.ts";
import { asVerified, hashOf, testConfig } from "./cluster.ts";

export const config = testConfig({ powers: [1, 1, 1, 1] });
export const coverage = { modeSeq: 0, degraded: [] };
export const batch = { digest: hashOf("a batch"), payments: 1, bytes: 300, zone: "" };

/** Creates a member that is fed by hand and collects its effects. */
export function createMember(self: SeatIndex, epochConfig: EpochConfig = config, begin?: State) {
  let state: State =
    begin ?? startEpoch(epochConfig, self, { height: height(0), root: epochConfig.anchor.root, coverage });
  let monotonic = 0;
  let wall = 100_000;
  const feed = (input: Input): readonly Effect[] => {
    const result = step(state, input, { monotonic, wall: wall + monotonic });
    state = result.state;
    const effects = result.effects.flatMap((effect) =>
      effect.kind === "verify-activity" ? feed({ kind: "activity-verified", vote: asVerified(effect.vote) }) : [effect],
    );
    return effects.filter(
      (effect) => effect.kind !== "observe" && effect.kind !== "set-timer" && effect.kind !== "clear-timer",
    );
  };
  /** Returns the observations that the core makes for metrics and log on this input. */
  const observed = (input: Input): readonly Observation[] => {
    const result = step(state, input, { monotonic, wall: wall + monotonic });
    state = result.state;
    return result.effects.flatMap((effect) => (effect.kind === "observe" ? [effect.event] : []));
  };
  return {
    feed,
    observed,
    /** Returns the reason for which the last input was ignored. */
    ignored(input: Input): string | undefined {
      const event = observed(input).find(({ kind }) => kind === "ignored");
      return event?.kind === "ignored" ? event.reason : undefined;
    },
    wait(ms: number): void {
      monotonic += ms;
    },
    stepWall(ms: number): void {
      wall += ms;
    },
    state: () => state,
  };
}

export type TestMember = ReturnType<typeof createMember>;

export const leaderOfFirst = electLeader(config, view(1));
/** A member that does not lead view 1, so that the test can play its leader. */
export const self = seatIndex((leaderOfFirst + 1) % 4);
export const others = [0, 1, 2, 3].map(seatIndex).filter((seat) => seat !== self);

export function block(
  at: number,
  options: Partial<Block["header"]> & { readonly body?: Partial<Block["body"]> } = {},
): Block {
  const { body: content, ...fields } = options;
  const body = { batches: [], governance: [], coverage: [], ...content };
  const header = {
    chainId: config.chainId,
    epoch: config.epoch,
    view: view(at),
    height: height(1),
    parentView: view(0),
    parent: config.anchor.hash,
    time: 100_000,
    proposer: electLeader(config, view(at)),
    closing: false,
    rootHeight: height(0),
    root: config.anchor.root,
    bodyHash: hashOf(body),
    reveal: undefined,
    ...fields,
  };
  return { hash: hashOf(header), header, body };
}

/** Returns a block of the next view and height, by default 1 ms after its parent. */
export function childOf({ hash, header }: Block, options: Parameters<typeof block>[1] = {}): Block {
  const position = { height: height(header.height + 1), parentView: header.view, parent: hash };
  return block(header.view + 1, { ...position, time: header.time + 1, ...options });
}

export const proposal = (of: Block): Proposal => ({
  block: of,
  signature: new Uint8Array(64),
  finalization: undefined,
});
export const propose = (of: Block): Input => ({
  kind: "proposal",
  from: of.header.proposer,
  proposal: asVerified(proposal(of)),
});
export const vote = (kind: VoteKind, at: number, signer: SeatIndex, of: Block | undefined): Vote => ({
  kind,
  epoch: config.epoch,
  view: view(at),
  block: of?.hash ?? zeroDigest,
  signer,
  signature: new Uint8Array(96),
});
export const voteInput = (from: SeatIndex, what: Vote): Input => ({ kind: "vote", from, vote: what });
export const certificate = (
  kind: VoteKind,
  at: number,
  of: Block | undefined,
  signers: readonly SeatIndex[] = others,
): Certificate => ({
  kind,
  epoch: config.epoch,
  view: view(at),
  block: of?.hash ?? zeroDigest,
  signers,
  signature: new Uint8Array(96),
});
/** Returns the input by which the driver reports a verified certificate. */
export function certified(...args: Parameters<typeof certificate>): Input {
  return { kind: "certificate-verified", certificate: asVerified(certificate(...args)) };
}
export const casts = (effects: readonly Effect[]) =>
  effects.filter((effect) => effect.kind === "cast").map((effect) => `${effect.ballot.kind} ${effect.ballot.view}`);
export const startMember = (epochConfig?: EpochConfig, seat = self, begin?: State) => {
  const one = createMember(seat, epochConfig, begin);
  one.feed({ kind: "start" });
  return one;
};
