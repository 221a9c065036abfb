/** `swarm proof anchor create`, `update` and `show`: the file with the validator set that a verifier trusts. */

import { existsSync } from "node:fs";
import { basename } from "node:path";
import { ConnectError } from "@connectrpc/connect";
import type { Connection } from "../../client/connect.ts";
import { isBelieved } from "../../client/trust.ts";
import type { TrustedChain } from "../../client/trusted-chain.ts";
import { deadlineLines } from "../../lib/service/deadlines.ts";
import { followReport } from "../../protocol/ledger/proofs/chain-report-verification.ts";
import {
  checkExpiry,
  checkHeaderTime,
  encodeAnchor,
  expiryOf,
  fingerprintOf,
} from "../../protocol/ledger/proofs/trust-anchor.ts";
import type { TrustAnchor, TrustedSet } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { sealKeysOf } from "../../protocol/ledger/state/chain-state.ts";
import { verifySeals } from "../../protocol/seals/seal.ts";
import { decodeSealedRoot } from "../../protocol/seals/sealed-proof.ts";
import { tryReplaceFile } from "../client/replace-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { loadAnchorFile, loadTrust, type TrustOptions } from "../cluster/trusted-chain.ts";
import { connectValidators, trustIn } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { green, red } from "../output/terminal-formatting.ts";
import type { AnchorOutput } from "./json-output-schemas.ts";

export interface AnchorOptions extends ValidatorOptions, TrustOptions {
  /** Fingerprint of today's set, from a source that the user trusts. It stands in for an anchor that has expired. */
  readonly fingerprint?: string;
}

type Moved = { readonly kind: "moved"; readonly trusted: TrustedSet } | Failed;

const timeoutMs = 10_000;
/** Maximum reports from one validator, each with up to 64 handovers. */
const maxReports = 64;

const fingerprintOfAll = ({ config, set }: TrustedSet) => fingerprintOf(config, sealKeysOf(set));
const clockOf = ({ trustingPeriod }: TrustOptions) => ({ now: Date.now(), trustingPeriod });

export async function createAnchor(
  open: OpenAccess,
  file: string,
  options: AnchorOptions,
  output: Output,
): Promise<ExitCode> {
  if (existsSync(file))
    return output.fail(exitCodes.usage, `${file} exists. Move it on with: swarm proof anchor update ${file}`);
  const start = await loadTrust(open, options);
  if (start.kind === "failed") return output.fail(start.code, start.reason);
  const { anchor } = start.genesis;
  // The operator keeps its anchor current, and a cluster's validators cannot be reached from everywhere.
  const isCopy = !(
    options.sealed ??
    options.genesis ??
    options.validator ??
    options.fingerprint ??
    checkExpiry(anchor, clockOf(options))
  );
  const moved: Moved = isCopy ? { kind: "moved", trusted: anchor } : await moveAnchor(open, anchor, options);
  return save(file, start.genesis, moved, options, output);
}

export async function updateAnchor(
  open: OpenAccess,
  file: string,
  given: AnchorOptions,
  output: Output,
): Promise<ExitCode> {
  const start = loadAnchorFile(file);
  if (start.kind === "failed") return output.fail(start.code, start.reason);
  // A single step by BLS signatures would let a forger bring in seal keys of its own.
  const options = { ...given, ...(start.genesis.anchor.sealed && { sealed: true }) };
  return save(file, start.genesis, await moveAnchor(open, start.genesis.anchor, options), options, output);
}

export function showAnchor(
  file: string,
  options: TrustOptions & { readonly metrics?: boolean },
  output: Output,
): ExitCode {
  const read = loadAnchorFile(file);
  if (options.metrics) {
    // An anchor that is lost must raise the alert too, so this prints a deadline in any case.
    const party = read.kind === "failed" ? "" : read.genesis.chainName;
    const until = read.kind === "failed" ? 0 : expiryOf(read.genesis.anchor, clockOf(options));
    const deadline = { kind: "trust-anchor", party, name: basename(file), until } as const;
    for (const line of deadlineLines([deadline], Date.now())) output.line(line);
    return exitCodes.ok;
  }
  if (read.kind === "failed") return output.fail(read.code, read.reason);
  return print(read.genesis.chainName, read.genesis.anchor, options, output);
}

/**
 * Asks every validator, and takes the newest block of the keys that most of the valid answers lead to. Certificates do
 * not show that these keys are still in use: that takes the trust rule, or a fingerprint.
 */
async function moveAnchor(open: OpenAccess, anchor: TrustAnchor, options: AnchorOptions): Promise<Moved> {
  const expired = options.fingerprint === undefined && checkExpiry(anchor, clockOf(options));
  if (expired)
    return failed(
      exitCodes.refused,
      `${expired.reason}, and its keys may have been retired since. Ask members that you trust for today's fingerprint (swarm proof anchor show), and name it with --fingerprint.`,
    );
  const found = await connectValidators(open, options);
  if (found.kind === "failed") return found;
  const follow = options.sealed ? followSeals : followValidator;
  const answers = await Promise.all(found.validators.map((each) => follow(each, anchor, options)));
  for (const each of found.validators) each[Symbol.dispose]();
  const reached = answers.flatMap((each, at) =>
    each.kind === "moved" ? [{ url: found.validators[at]!.url, trusted: each.trusted }] : [],
  );
  const byIds = Map.groupBy(reached, ({ trusted }) => fingerprintOfAll(trusted));
  const majority = byIds.values().find((group) => 2 * group.length > reached.length);
  const urls = majority?.map(({ url }) => url) ?? [];
  if (majority && (options.fingerprint !== undefined || isBelieved(trustIn(found.validators), urls)))
    return {
      kind: "moved",
      trusted: majority.map(({ trusted }) => trusted).reduce((a, b) => (b.height > a.height ? b : a)),
    };
  if (byIds.size > 1)
    return failed(
      exitCodes.failed,
      "validators show different sets. Try again; if that lasts, run swarm chain verify.",
    );
  const failures = answers.filter((each) => each.kind === "failed");
  const code = failures.find((each) => each.code !== exitCodes.unreachable)?.code ?? exitCodes.unreachable;
  const summary = `${majority ? "too few validators lead" : "no validator leads"} to a current set.`;
  return failed(code, [summary, ...failures.map(({ reason }) => reason)].join("\n  "));
}

async function followValidator(
  { url, admin }: Connection,
  anchor: TrustAnchor,
  options: AnchorOptions,
): Promise<Moved> {
  let trusted: TrustedSet = anchor;
  for (let i = 0; i < maxReports; i++) {
    const request = { trustedEpoch: BigInt(trusted.config.epoch) };
    const report = await admin.getChainReport(request, { timeoutMs }).catch(ConnectError.from);
    if (report instanceof ConnectError) return failed(exitCodes.unreachable, `${url}: ${report.rawMessage}`);
    if (report.header.length === 0) return failed(exitCodes.unreachable, `${url}: it has no final block yet`);
    const step = followReport(trusted, report, anchor);
    if (step.kind === "refused") return failed(exitCodes.failed, `${url}: ${step.reason}`);
    if (step.kind === "reached") {
      const problem = checkReached(step.next, options);
      return problem ? failed(exitCodes.failed, `${url}: ${problem}`) : { kind: "moved", trusted: step.next };
    }
    if (step.next === trusted) break;
    trusted = step.next;
  }
  return failed(exitCodes.unreachable, `${url}: it shows no way on from epoch ${trusted.config.epoch}`);
}

async function followSeals(
  { url, settlement }: Connection,
  anchor: TrustAnchor,
  options: AnchorOptions,
): Promise<Moved> {
  const request = { fromEpoch: BigInt(anchor.config.epoch) };
  const answer = await settlement.getSeal(request, { timeoutMs }).catch(ConnectError.from);
  if (answer instanceof ConnectError) return failed(exitCodes.unreachable, `${url}: ${answer.rawMessage}`);
  if (answer.sealedRoot.length === 0) return failed(exitCodes.unreachable, `${url}: it has no seal yet`);
  const seals = decodeSealedRoot(answer.sealedRoot)?.seals ?? [];
  // A fingerprint pins the newest set itself, so the seals before it may be lost or pruned.
  const pinned = options.fingerprint === undefined ? undefined : seals.at(-1);
  const reached = pinned ? verifySeals({ ...anchor, set: pinned.validators }, [pinned]) : verifySeals(anchor, seals);
  if (reached.kind === "refused") return failed(exitCodes.failed, `${url}: ${reached.reason}`);
  // An old seal must not lead back to retired keys.
  const trusted = reached.height > anchor.height ? reached : anchor;
  const problem = checkReached(trusted, options);
  return problem ? failed(exitCodes.failed, `${url}: ${problem}`) : { kind: "moved", trusted };
}

/** Returns why the set cannot be the new anchor; undefined if it can. */
function checkReached(reached: TrustedSet, options: AnchorOptions): string | undefined {
  const { fingerprint } = options;
  if (fingerprint !== undefined && fingerprint !== fingerprintOfAll(reached))
    return "its validator set has another fingerprint";
  if (checkExpiry(reached, clockOf(options))) return "its newest block is older than the trusting period";
  return checkHeaderTime(reached, clockOf(options))?.reason;
}

function save(
  file: string,
  { chainName }: TrustedChain,
  moved: Moved,
  options: TrustOptions,
  output: Output,
): ExitCode {
  if (moved.kind === "failed") return output.fail(moved.code, `${file} was not written: ${moved.reason}`);
  const problem = tryReplaceFile(file, encodeAnchor(chainName, moved.trusted, options.sealed));
  return problem === "" ? print(chainName, moved.trusted, options, output) : output.fail(exitCodes.usage, problem);
}

function print(chainName: string, trusted: TrustedSet, options: TrustOptions, output: Output): ExitCode {
  const { config, height } = trusted;
  const { chainId, epoch } = config;
  const clock = clockOf(options);
  const time = new Date(trusted.time).toISOString();
  const expires = new Date(expiryOf(trusted, clock)).toISOString();
  const expired = checkExpiry(trusted, clock) !== undefined;
  const fingerprint = fingerprintOfAll(trusted);
  const seats = config.members.map(({ id }) => id);
  const result: AnchorOutput = { chainName, chainId, epoch, height, time, expires, expired, fingerprint, seats };
  if (output.json) writeJson(output, result);
  else {
    output.line(`${expired ? `${red("EXPIRED")} since` : `${green("TRUSTED")} until`} ${expires}: ${chainName}`);
    output.line(`  block        ${height} of epoch ${epoch}, ${time}`);
    output.line(`  seats        ${seats.join(", ")}`);
    output.line(`  fingerprint  ${fingerprint}`);
  }
  return expired ? exitCodes.refused : exitCodes.ok;
}
