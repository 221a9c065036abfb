/** `swarm netting status`. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Connection } from "../../client/connect.ts";
import { believedReplies } from "../../client/trust.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { decodeGroups, type NettingGroup } from "../../protocol/netting/group.ts";
import { failed } from "../cluster/api-error-messages.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { connectValidators, trustIn } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { money } from "../output/money.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold } from "../output/terminal-formatting.ts";

export const callOptions = { timeoutMs: 5_000 };

/** Returns the groups that enough validators report; of equally common reports, the newest. `group`: "" for all. */
export async function readGroups(validators: readonly Connection[], group: string) {
  const results = await Promise.allSettled(
    validators.map(async ({ url, settlement }) => {
      const { chainId, groups, height } = await settlement.getNetting({ group }, callOptions);
      return { seat: url, identity: bytesToHex(chainId) + groups, chainId, groups, height };
    }),
  );
  const responses = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  responses.sort((a, b) => Number(b.height - a.height));
  const [response] = believedReplies(trustIn(validators), responses);
  const groups = response && decodeGroups(response.groups);
  const cause = results.find((result) => result.status === "rejected")?.reason.message ?? "their responses differ";
  if (!groups) return failed(exitCodes.unreachable, `Too few validators returned the same netting groups: ${cause}`);
  if (group !== "" && groups.length === 0)
    return failed(exitCodes.notFound, `There is no netting group ${group}, or this certificate may not read it.`);
  return { kind: "read", chainId: digest(bytesToHex(response.chainId)), groups } as const;
}

const instant = (time: number) => new Date(time).toISOString();

function describeGroup({ name, currency, agent, cycles, members, change, closedAt }: NettingGroup): string[] {
  const last = cycles.at(-1);
  const lines = [
    `${bold(name)}: ${closedAt ? `closed at ${instant(closedAt)}` : `agent ${agent.address}`}`,
    last
      ? `Cycle ${last.cycle} settled at ${instant(last.time)}, ${last.proven ? "proven" : "co-signed"}.`
      : "No cycle has settled.",
  ];
  if (change) lines.push(`${change.terms ? "New terms apply" : "The group closes"} at ${instant(change.maturesAt)}.`);
  for (const { bic, balance, retired, suspended, writer, writerRevoked, notice } of members) {
    const notes = [
      retired ? "retired" : !writer && (writerRevoked ? "writer revoked" : "no writer yet"),
      suspended && "suspended",
      notice && `notice matures at ${instant(notice.maturesAt)}`,
      notice?.withdraw && `releases ${money(Math.min(notice.withdraw, balance), currency)}`,
    ];
    lines.push(`  ${bic} ${money(balance, currency).padStart(24)}  ${notes.filter(Boolean).join(", ")}`.trimEnd());
  }
  return lines;
}

export function printGroups(groups: readonly NettingGroup[], output: Output): ExitCode {
  if (output.json) writeJson(output, { groups });
  else output.line(groups.flatMap(describeGroup).join("\n") || "No netting groups.");
  return exitCodes.ok;
}

export async function showGroups(
  open: OpenAccess,
  group: string,
  options: ValidatorOptions,
  output: Output,
): Promise<ExitCode> {
  const found = await connectValidators(open, options);
  const read = found.kind === "failed" ? found : await readGroups(found.validators, group);
  return read.kind === "failed" ? output.fail(read.code, read.reason) : printGroups(read.groups, output);
}
