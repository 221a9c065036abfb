/**
 * Submits a governance transaction that people have signed (`swarm govern`): from the swarm's annotation to validators,
 * repeatedly until the chain has judged it. The operator adds nothing to it, so write access to the annotation is
 * useless without the keys.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { isPast, unauthorized } from "../../protocol/ledger/authority.ts";
import { parseTransaction } from "../../protocol/ledger/governance.ts";
import type { GovernanceStatus } from "../api/status.ts";
import type { Clock } from "../kube/clock.ts";
import { keyOf, type StoredObject } from "../kube/objects.ts";
import { governanceAnnotation } from "../objects/names.ts";
import type { Followed, Knowledge } from "./reports/knowledge.ts";
import type { Reporters } from "./reports/reporters.ts";
import type { Validators } from "./validators.ts";

/** Outcome of the transaction. */
export type Judged = NonNullable<GovernanceStatus["transaction"]>;

export interface HandIn {
  /**
   * Submits the transaction to validators unless the chain has judged it. Another transaction replaces it; `undefined`
   * ends the submission.
   */
  readonly hand: (transaction: Uint8Array | undefined) => Promise<Judged | undefined>;
  /** The transaction whose outcome is awaited, if there is one. */
  readonly followed: () => readonly Followed[];
}

/** Pause between two submissions, ms; validators forward the transaction to each other. */
export const handInAgainMs = 5_000;
/**
 * How long to wait for a proven outcome after the transaction's sequence has passed, ms; without one it was overtaken.
 */
const provenMs = 30_000;

/** `onFollow` is called when `followed` changes. */
export function createHandIn(
  reporters: Pick<Reporters, "knowledge" | "submitGovernance">,
  clock: Clock,
  onFollow: () => void,
): HandIn {
  let given: Followed | undefined;
  let handedAt = Number.NEGATIVE_INFINITY;
  let pastSince: number | undefined;

  function take(next: Followed | undefined): void {
    if (next?.id === given?.id) return;
    given = next;
    handedAt = Number.NEGATIVE_INFINITY;
    pastSince = undefined;
    onFollow();
  }

  return {
    followed: () => (given ? [given] : []),
    async hand(transaction) {
      const hash = transaction && sha256(transaction);
      take(hash && { id: bytesToHex(hash), hash });
      if (!transaction) return undefined;
      const judged = judge(transaction, reporters.knowledge());
      const now = clock.monotonic();
      if (judged.outcome === "Overtaken") {
        pastSince ??= now;
        return now - pastSince < provenMs ? { ...judged, outcome: "Pending", message: awaited } : judged;
      }
      if (judged.outcome !== "Pending" || now - handedAt < handInAgainMs) return judged;
      handedAt = now;
      const result = await reporters.submitGovernance(transaction);
      return result.kind === "done"
        ? judged
        : { ...judged, message: `No validator has accepted the transaction yet: ${result.reason}.` };
    },
  };
}

const awaited = "The chain has executed a transaction with this number. It is not proven yet whether it was this one.";

/** Judges the transaction from certified state only. */
export function judge(
  transaction: Uint8Array,
  known: Pick<Knowledge, "chainId" | "newest" | "governance" | "outcomes"> | undefined,
): Judged {
  const id = bytesToHex(sha256(transaction));
  const say = (outcome: Judged["outcome"], message = ""): Judged => ({ id, outcome, message });
  const parsed = parseTransaction(transaction);
  if (parsed.kind === "refused") return say("Refused", `This is not a valid transaction: ${parsed.error.reason}.`);
  const found = known?.outcomes().find((each) => each.id === id);
  if (found) return found.outcome === "granted" ? say("Granted") : say("Refused", found.reason);
  const governance = known?.governance()?.governance;
  if (!known || !governance) return say("Pending", "No validator has proven yet who governs the chain.");
  const { set, config } = known.newest;
  // This check comes first: the transaction may have changed the governance set, and the present keys then say nothing
  // about its signatures.
  if (isPast(transaction, { governance, set: config }))
    return say(
      "Overtaken",
      "Another transaction was executed first, and no validator knows this one. Check the current values before you sign again.",
    );
  const fault = unauthorized({ governance, set }, known.chainId, parsed.value, verifyEd25519);
  return fault === "" ? say("Pending") : say("Refused", `The chain refuses the transaction: ${fault}.`);
}

/** Builds `status.governance` and submits a pending transaction. `before` is the present value. */
export async function governanceOf(
  swarm: StoredObject,
  before: GovernanceStatus | undefined,
  validators: Pick<Validators, "govern">,
): Promise<GovernanceStatus | undefined> {
  const text = swarm.metadata.annotations?.[governanceAnnotation] ?? "";
  const given = text === "" ? undefined : Buffer.from(text, "base64");
  const last = before?.transaction;
  const isJudged = given && last?.id === bytesToHex(sha256(given)) && last.outcome !== "Pending";
  const governed = await validators.govern(keyOf(swarm), isJudged ? undefined : given);
  const who = governed.governance ?? before;
  if (!who) return undefined;
  const { threshold, keys, operators, sequence } = who;
  const transaction = isJudged ? last : governed.transaction;
  return {
    threshold,
    keys: [...keys],
    ...(operators ? { operators: [...operators] } : {}),
    sequence,
    ...(transaction ? { transaction } : {}),
  };
}
