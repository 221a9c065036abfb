/** The governors of a world. They sign with the keys that the chain names, and resend until it has decided. */
import { checkNotEnded, findOpen, isDue } from "../../protocol/ledger/governance/proposals.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { buildProposalTransaction, proposalId } from "../../protocol/ledger/state/governance/transaction.ts";
import type { Swarm } from "../driver/testing/swarm.ts";
import type { ChainTip } from "./chain-observer.ts";
import type { Dice } from "./dice.ts";
import type { Keyring } from "./parties.ts";
import type { Recorder } from "./run-history-recorder.ts";
import type { Fact } from "./run-history-types.ts";

/** Something that the governors have agreed on. */
export interface Motion {
  /** Its proposal's, and unique in a run. */
  readonly nonce: number;
  readonly action: ActionDocument;
  /** `waiting`: it has its approvals, and the chain holds it back, as for want of a live quorum. */
  outcome: "open" | "waiting" | "granted" | "refused";
}

export interface CouncilOptions {
  readonly swarm: Swarm;
  readonly tip: ChainTip;
  readonly keys: Keyring;
  readonly dice: Dice;
  readonly recorder: Recorder;
  readonly log: (line: string) => void;
  /** Returns the correct members that are up. */
  readonly running: () => readonly number[];
  readonly firstNonce: number;
}

export type Council = ReturnType<typeof createCouncil>;

const resendMs = 400;
const patienceBlocks = 3;
const lifetimeMs = 3 * 86_400_000;

export function createCouncil(options: CouncilOptions) {
  const { tip, recorder } = options;
  const motions: Motion[] = [];
  let nextNonce = options.firstNonce;
  const draft = (action: ActionDocument) => ({ action, nonce: nextNonce++, expiresAt: tip.time + lifetimeMs });

  function move(action: ActionDocument, insists: boolean): Motion {
    const { nonce } = draft(action);
    const motion: Motion = { nonce, action, outcome: "open" };
    motions.push(motion);
    if (insists) recorder.record({ kind: "demanded", nonce, action: action.kind });
    pursue(options, motion, insists);
    return motion;
  }

  return {
    /** Returns a proposal that nobody has signed yet. */
    draft,
    /** Asks for something that the chain may refuse. */
    propose: (action: ActionDocument) => move(action, false),
    /** Asks for something that the chain has to grant (`checkers/governance-can-act.ts`). */
    demand: (action: ActionDocument) => move(action, true),
    isIdle: () => motions.every(({ outcome }) => outcome !== "open"),
    nextNonce: () => nextNonce,
    onFact(fact: Fact): void {
      if (fact.kind !== "governed" || fact.authority !== "governance") return;
      const motion = motions.find(({ nonce }) => nonce === fact.nonce);
      if (motion) motion.outcome = fact.refusal === "" ? "granted" : "refused";
    },
  };
}

/** Sends the motion until it is decided. Several governors mostly approve on the chain, each at another member. */
function pursue({ swarm, tip, keys, dice, log, running }: CouncilOptions, motion: Motion, insists: boolean): void {
  const { chainId } = swarm.chain;
  const { action, nonce } = motion;
  const signsApart = tip.state.governance.threshold > 1 && dice.chance(0.7);
  let proposal = { action, nonce, expiresAt: 0 };
  let lastRefusal = "";
  let dueSince: number | undefined;

  function transactions() {
    const { governance } = tip.state;
    // Passing days may end a proposal, and so does a change of the governors.
    if (proposal.expiresAt <= tip.time || checkNotEnded(tip.state, proposalId(chainId, proposal)) !== "")
      proposal = { ...proposal, expiresAt: tip.time + lifetimeMs };
    const signers = governance.keys.filter(keys.holds).slice(0, governance.threshold).map(keys.holderOf);
    if (!signsApart) return [buildProposalTransaction(chainId, "governance", proposal, signers)];
    const approved = findOpen(governance, proposalId(chainId, proposal))?.approvals.map(({ key }) => key);
    return signers
      .filter(({ key }) => !approved?.includes(key))
      .map((signer) => buildProposalTransaction(chainId, "approval", proposal, [signer]));
  }

  async function send(node: number, bytes: Uint8Array): Promise<void> {
    const isCurrent = swarm.status(node).executedHeight >= tip.height;
    const result = await swarm.driver(node).services.submitGovernance(bytes);
    if (result.kind !== "refused" || !isCurrent || result.reason === lastRefusal) return;
    lastRefusal = result.reason;
    log(`${node} refuses ${action.kind}: ${result.reason}`);
    if (!insists) motion.outcome = "refused";
  }

  function resend(): void {
    if (isDue(tip.state.governance, proposalId(chainId, proposal))) dueSince ??= tip.height;
    const isHeldBack = tip.height > (dueSince ?? tip.height) + patienceBlocks;
    if (isHeldBack && !insists && motion.outcome === "open") motion.outcome = "waiting";
    if (motion.outcome !== "open") return;
    if (running().length > 0) for (const { bytes } of transactions()) void send(dice.pick(running()), bytes);
    swarm.world.schedule(resendMs, resend);
  }
  resend();
}
