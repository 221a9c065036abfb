/** `swarm netting audit`: opens cycles with the auditor's key, and checks them against the chain. */
import { Code, ConnectError } from "@connectrpc/connect";
import { fetchRange, type RangeSource } from "../../client/range-follower.ts";
import { type AgentConnection, connectAgent } from "../../gateway/netting/agent-client.ts";
import { hpkeOpen } from "../../lib/keys/hpke.ts";
import { parseTrailSeed } from "../../lib/keys/trail-key.ts";
import { type AuditRecord, openAuditRecord } from "../../netting/audit-record.ts";
import { proveCycle, verifySettledCycle } from "../../protocol/ledger/proofs/netting-proof.ts";
import type { TrustAnchor } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { auditorTokenInfo } from "../../protocol/netting/agent-access.ts";
import { settledCycleDigest } from "../../protocol/netting/digests.ts";
import { lastCycle, type SettledCycle } from "../../protocol/netting/group.ts";
import { tryReadFile } from "../client/read-file.ts";
import { failed } from "../cluster/api-error-messages.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { loadTrust, type TrustOptions } from "../cluster/trusted-chain.ts";
import { connectValidators } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { money } from "../output/money.ts";
import { awaitStdoutDrain, type Output, writeJson } from "../output/output.ts";
import { readGroups } from "./status.ts";

export interface AuditOptions extends ValidatorOptions, TrustOptions {
  readonly auditorKey: string;
  readonly agent?: string;
  readonly archive?: string;
  readonly cycle?: number;
  readonly since?: number;
}

/** Returns the digest of the cycle as a finalized block has it. */
async function proveDigest(
  sources: readonly RangeSource[],
  { group, cycle, height }: SettledCycle,
  anchor: TrustAnchor,
  { trustingPeriod }: TrustOptions,
) {
  const result = await fetchRange(sources, {
    requests: [{ fromHeight: BigInt(height), fromEpoch: BigInt(anchor.config.epoch) }],
    timeoutMs: 30_000,
    verify(response) {
      const proof = proveCycle(response, group, cycle);
      if (!proof) return `it is not in block ${height}`;
      const verdict = verifySettledCycle(proof, anchor, { now: Date.now(), trustingPeriod });
      return verdict.kind === "proven" ? verdict.cycle : verdict.reason;
    },
  });
  if (result.kind === "proven") return settledCycleDigest(result.range);
  return failed(exitCodes.unreachable, `Cycle ${cycle} is not verified: ${result.detail}.`);
}

async function fetchRecord({ client }: AgentConnection, seed: Uint8Array, group: string, cycle: number) {
  try {
    const record = await openAuditRecord(seed, (await client.getAuditRecord({ cycle: BigInt(cycle) })).record);
    if (typeof record === "string") return failed(exitCodes.failed, `Cycle ${cycle} is NOT VALID: ${record}.`);
    if (record.cycle.group === group && record.cycle.cycle === cycle) return { kind: "opened", ...record } as const;
    return failed(exitCodes.failed, `The agent returned another cycle than ${cycle}.`);
  } catch (error) {
    const { code, rawMessage } = ConnectError.from(error);
    if (code === Code.Unauthenticated)
      return failed(exitCodes.refused, `This is not the key of the auditor of ${group}.`);
    return failed(
      code === Code.NotFound ? exitCodes.notFound : exitCodes.unreachable,
      `Cycle ${cycle} cannot be fetched: ${rawMessage}.`,
    );
  }
}

function printRecord({ cycle, entries }: AuditRecord, output: Output): void {
  const payments = entries.map(({ debtor, creditor, amount, commitment }) => ({
    from: cycle.positions[debtor]!.bic,
    to: cycle.positions[creditor]!.bic,
    minorUnits: amount,
    commitment: commitment.toString(16).padStart(48, "0"),
  }));
  if (output.json) writeJson(output, { ...cycle, payments });
  else {
    output.line(`Cycle ${cycle.cycle} of ${cycle.group} matches block ${cycle.height}. Payments: ${payments.length}`);
    for (const { from, to, minorUnits, commitment } of payments)
      output.line(`  ${from} to ${to} ${money(minorUnits, cycle.currency).padStart(24)}  ${commitment}`);
  }
}

export async function auditCycles(
  open: OpenAccess,
  name: string,
  options: AuditOptions,
  output: Output,
): Promise<ExitCode> {
  const seed = parseTrailSeed(tryReadFile(options.auditorKey)?.toString() ?? "");
  if (!seed) return output.fail(exitCodes.usage, `${options.auditorKey} is not an auditor's trail.key: 64 hex digits.`);
  const trusted = await loadTrust(open, options);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  const found = await connectValidators(open, options);
  if (found.kind === "failed") return output.fail(found.code, found.reason);
  const read = await readGroups(found.validators, name);
  if (read.kind === "failed") return output.fail(read.code, read.reason);
  const group = read.groups[0]!;
  const { cycle: newest = lastCycle(group), since = newest, agent: address = group.agent.address } = options;
  if (newest === 0 || since > newest) return output.fail(exitCodes.notFound, `No such cycle of ${name} has settled.`);
  const agent = connectAgent({ ...group.agent, address }, async ({ auditorToken }) =>
    new TextDecoder().decode(await hpkeOpen(seed, auditorTokenInfo, auditorToken)),
  );
  const sources = [...found.validators, ...found.archives].map(({ url, settlement }) => ({ name: url, settlement }));
  try {
    // Newest first, because each cycle names the digest of the one before it.
    for (let cycle = newest, named: string | undefined; cycle >= Math.max(since, 1); cycle--) {
      const record = await fetchRecord(agent, seed, name, cycle);
      if (record.kind === "failed") return output.fail(record.code, record.reason);
      const settled = named ?? (await proveDigest(sources, record.cycle, trusted.genesis.anchor, options));
      if (typeof settled !== "string") return output.fail(settled.code, settled.reason);
      if (settled !== settledCycleDigest(record.cycle))
        return output.fail(exitCodes.failed, `Cycle ${cycle} is NOT VALID: the chain settled another.`);
      printRecord(record, output);
      await awaitStdoutDrain();
      named = record.cycle.previous?.digest;
    }
    return exitCodes.ok;
  } finally {
    agent.close();
  }
}
