/** `swarm chain verify [SWARM]`: has the chain forked? */

import { type DoubleSigners, findDoubleSigners, type Side } from "../../operator/observe/fork/bisect.ts";
import {
  type Comparison,
  compareChains,
  createHttpMember,
  type Member,
} from "../../operator/observe/fork/compare-chains.ts";
import { finalityDocument } from "../../protocol/ledger/proofs/finality-proof.ts";
import { noSignal } from "../cluster/api-reads.ts";
import { inCluster, type OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, loadTrustedGenesis } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, dim, green, red, yellow } from "../output/terminal-formatting.ts";
import { findMembers, readCheckpoints } from "./final-block-sources.ts";
import type { ChainResult } from "./json-output-schemas.ts";

export interface VerifyChainOptions {
  readonly member?: readonly string[];
  readonly checkpoint?: readonly string[];
  readonly genesis?: string;
}

export async function verifyChain(
  open: OpenAccess,
  named: string | undefined,
  { member = [], checkpoint = [], genesis }: VerifyChainOptions,
  output: Output,
): Promise<ExitCode> {
  const trusted = await loadTrustedGenesis(open, named, genesis);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  const { anchor } = trusted.genesis;
  // The published anchor keeps proofs short on an old chain. Whoever names a genesis trusts nothing else.
  const current = genesis === undefined ? await loadTrust(open, named === undefined ? {} : { swarm: named }) : trusted;
  const anchors = current.kind === "trusted" ? [current.genesis.anchor, anchor] : [anchor];
  const checkpoints = await Promise.all(checkpoint.map((location) => readCheckpoints(location, anchor)));
  const compare = async (members: readonly Member[]) => {
    const others = member.map((url) => createHttpMember(url, url, noSignal));
    const holders = checkpoints.flatMap((each) => each.holders);
    return { kind: "compared", ...(await compareChains([...members, ...others], holders, anchors)) } as const;
  };
  const offline = named === undefined && member.length + checkpoint.length > 0;
  const compared = offline
    ? await compare([])
    : await inCluster(open, "Others can be named with --member URL and --checkpoint PLACE.", async (cluster) => {
        const found = await findMembers(cluster, named);
        return found.kind === "failed" ? found : compare(found.members);
      });
  if (compared.kind === "failed") return output.fail(compared.code, compared.reason);
  const { verdict } = compared;
  const result = resultOf({
    verdict,
    uncounted: [...checkpoints.flatMap((each) => each.uncounted), ...compared.uncounted],
  });
  if (output.json) writeJson(output, result);
  else for (const line of formatChainResult(result)) output.line(line);
  return { "one-chain": exitCodes.ok, forked: exitCodes.failed, unknown: exitCodes.unreachable }[result.verdict];
}

function resultOf({ verdict, uncounted }: Comparison): ChainResult {
  const { height } = verdict;
  if (verdict.kind === "one-chain")
    return { verdict: height === 0 ? "unknown" : "one-chain", height, holders: verdict.holders, uncounted };
  const { first, sides } = verdict;
  return {
    verdict: "forked",
    height,
    holders: sides.flatMap(({ holders }) => holders),
    uncounted,
    fork: { first, sides: sides.map(sideOf), signedBoth: toDoubleSigners(findDoubleSigners(sides)) },
  };
}

function sideOf({ block: { header, hash, proof }, holders }: Side): NonNullable<ChainResult["fork"]>["sides"][number] {
  const { epoch, view, time, root, rootHeight } = header;
  const signers = proof.finalization.signers.flatMap((seat) => proof.config.members[seat]?.id ?? []);
  const facts = { block: hash, epoch, view, time: new Date(time).toISOString(), stateRoot: root, rootHeight };
  return { ...facts, holders, signers, proof: finalityDocument(proof) };
}

const toDoubleSigners = ({ members, ...evidence }: DoubleSigners) => ({
  seats: members.map(({ id }) => id),
  ...evidence,
});

function formatChainResult({ verdict, height, holders, uncounted, fork }: ChainResult): readonly string[] {
  const all = holders.length + uncounted.length;
  const silent = uncounted.map(({ name, reason }) => `  ${yellow("not counted")}  ${name} ${reason}`);
  if (verdict === "unknown")
    return [`${yellow("NOTHING TO COMPARE")}: no two of ${all} show a final block of one height.`, ...silent];
  if (!fork)
    return [
      `${green("ONE CHAIN")} up to height ${height}: ${holders.length} of ${all} have the same blocks.`,
      ...silent,
    ];
  const { seats, power, fault, proven } = fork.signedBoth;
  return [
    `${red("FORKED")} at height ${height}${fork.first ? "" : " or before, in blocks that are no longer kept"}: ${fork.sides.length} blocks are final.`,
    ...fork.sides.flatMap(sideLines),
    `Signed both: ${bold(seats.join(", "))}, with ${power} voting power, although the chain tolerates only ${fault} that is faulty.`,
    proven
      ? "Each of them signed two blocks of the same view, which proves that it is faulty."
      : "The certificates are from different views, so some of these seats may be honest. The log event `equivocation` names those that equivocated.",
    ...silent,
    "What to do: docs/operations/runbooks.md#swarmforked",
  ];
}

const sideLines = (side: NonNullable<ChainResult["fork"]>["sides"][number]) => [
  `block ${bold(side.block)}`,
  `  ${dim("made in")}      view ${side.view} of epoch ${side.epoch}, ${side.time}`,
  `  ${dim("state root")}   ${side.stateRoot} at height ${side.rootHeight}`,
  `  ${dim("held by")}      ${side.holders.join(", ")}`,
  `  ${dim("signed by")}    ${side.signers.join(", ")}`,
  `  ${dim("certificate")}  ${side.proof.finalization}`,
];
