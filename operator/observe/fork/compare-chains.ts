/** Compares the proven final blocks of members with each other and with those of checkpoints. */

import { tryParseJson } from "../../../lib/json.ts";
import { type Finality, verifyFinality } from "../../../protocol/ledger/proofs/finality-proof.ts";
import type { TrustAnchor } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import type { RemoteCalls } from "../reports/connection.ts";
import { fetchText } from "../samples/metrics-source-interface.ts";
import { blocksOf, evaluateChains, type Holder, type Verdict } from "./bisect.ts";

/**
 * A member's answer as JSON, or why there is none; the reason completes a sentence that begins with the member's name.
 */
type BlockResponse =
  { readonly kind: "shown"; readonly document: unknown } | { readonly kind: "failed"; readonly reason: string };

export interface Member {
  readonly name: string;
  /** Asks for the final block at a height; 0 means the newest. Its proof begins at the trusted epoch. */
  readonly show: (height: number, trustedEpoch: number) => Promise<BlockResponse>;
}

export interface Comparison {
  readonly verdict: Verdict;
  /** Members that showed no final block, or an unproven one, and are ignored. */
  readonly uncounted: readonly { readonly name: string; readonly reason: string }[];
}

/** Compares the chains. `anchors`: trusted sets, the newest first; a block counts if it follows from one of them. */
export async function compareChains(
  members: readonly Member[],
  checkpoints: readonly Holder[],
  anchors: readonly TrustAnchor[],
): Promise<Comparison> {
  const uncounted: { readonly name: string; readonly reason: string }[] = [];
  const holders = new Map(checkpoints.map((holder) => [holder.name, holder]));

  const distinct = anchors.filter(({ config }, i) => config.epoch !== anchors[i - 1]?.config.epoch);

  async function fetchProof({ show }: Member, height: number): Promise<Finality | string> {
    let reason = "";
    for (const anchor of distinct) {
      const shown = await show(height, anchor.config.epoch);
      if (shown.kind === "failed") return reason || shown.reason;
      const proof = verifyFinality(shown.document, anchor);
      if (proof.kind === "final") return proof;
      reason ||= `shows a block that is not proven final: ${proof.reason}`;
    }
    return reason;
  }

  const newest = await Promise.all(members.map((member) => fetchProof(member, 0)));
  for (const [i, { name }] of members.entries()) {
    const proof = newest[i] ?? "";
    if (typeof proof === "string") uncounted.push({ name, reason: proof });
    else holders.set(name, { name, blocks: blocksOf(proof), lost: 0 });
  }
  for (;;) {
    const step = evaluateChains([...holders.values()]);
    if (step.kind !== "ask")
      return { verdict: step, uncounted: [...uncounted, ...findUncovered(step, [...holders.values()])] };
    await Promise.all(
      step.questions.map(async ({ name, height }) => {
        const member = members.find((each) => each.name === name);
        const proof = member ? await fetchProof(member, height) : "";
        const holder = holders.get(name) as Holder;
        // Only the block that was asked for: ever newer ones would keep the comparison from ending.
        const block = typeof proof === "string" ? undefined : blocksOf(proof).get(height);
        const blocks = block ? new Map(holder.blocks).set(height, block) : holder.blocks;
        // A member that does not show a block has neither this one nor any older one.
        const lost = blocks.has(height) ? holder.lost : Math.max(holder.lost, height);
        holders.set(name, { name, blocks, lost });
      }),
    );
  }
}

/**
 * Holders that the verdict does not cover: in a fork, members that have not reached it or no longer have its blocks.
 */
function findUncovered(verdict: Verdict, holders: readonly Holder[]): Comparison["uncounted"] {
  const forked = verdict.kind === "forked";
  const compared = forked ? verdict.sides.flatMap((side) => side.holders) : verdict.holders;
  const peer = compared.length > 0 ? "a counted one" : "another";
  const reason = forked ? "shows no block of that height" : `shows no block of a height that ${peer} shows`;
  return holders
    .filter(({ name, lost }) => !compared.includes(name) && !(forked && lost === Number.POSITIVE_INFINITY))
    .map(({ name }) => ({ name, reason }));
}

function parseResponse(text: string): BlockResponse {
  const document = tryParseJson(text);
  if (document === undefined) return { kind: "failed", reason: "answers with something else than a final block" };
  return { kind: "shown", document };
}

/** A member that is asked through its metrics port. */
export function createHttpMember(name: string, url: string, signal: AbortSignal): Member {
  return {
    name,
    async show(height, trustedEpoch) {
      const fetched = await fetchText(`${url}/final-block?height=${height}&trustedEpoch=${trustedEpoch}`, {}, signal);
      return fetched.kind === "failed" ? fetched : parseResponse(fetched.text);
    },
  };
}

export interface OtherSite extends Pick<RemoteCalls, "finalBlock"> {
  readonly site: string;
}

/** Another site, which is asked through the RPC port of one of its seats. */
export function createSiteMember({ site, finalBlock }: OtherSite, signal: AbortSignal): Member {
  const silent = (): BlockResponse => ({ kind: "failed", reason: "does not answer" });
  return {
    name: `site ${site}`,
    show: (height, trustedEpoch) => finalBlock(height, trustedEpoch, signal).then(parseResponse, silent),
  };
}
