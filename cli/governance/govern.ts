/**
 * `swarm govern NAME`: signs a governance transaction for the governance set, or for the owner of a seat or
 * institution, and passes it to the operator.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { createKeyring, type Keyring } from "../../lib/keys/keyring.ts";
import type { Signer } from "../../lib/keys/signer.ts";
import { type GovernanceStatus, readStatus } from "../../operator/api/status.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { governanceAnnotation } from "../../operator/objects/names.ts";
import { type Digest, digest } from "../../protocol/consensus/types.ts";
import {
  type ActionDocument,
  buildInstitutionTransaction,
  buildSiteTransaction,
  buildTransaction,
  parseTransaction,
  signAlso,
} from "../../protocol/ledger/governance-transaction.ts";
import { readInput } from "../client/read-file.ts";
import { bold, green, red } from "../client/terminal-formatting.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { GovernResult } from "../output/schemas.ts";
import { isFailed, sendOrder, swarmReader } from "../swarms/replace-restart-hibernate-wake.ts";
import { waitForSwarm } from "../swarms/wait-helpers.ts";
import { formatChange, readChange } from "./change-document.ts";

export interface GovernOptions {
  /** YAML file with the change. */
  readonly filename?: string;
  /** File with a transaction that others have signed. */
  readonly transaction?: string;
  /** Key files, or names of keys in devices (lib/keys/key-reference-parser.ts). */
  readonly sign?: readonly string[];
  /** Only prints the transaction, for another party to submit. */
  readonly print: boolean;
  /** The key belongs to the owner of the seat or institution that the change is about. */
  readonly asOwner: boolean;
  /** Seconds. */
  readonly timeout: number;
}

/** The chain's data that a transaction depends on. */
interface Chain {
  readonly id: string;
  readonly epoch: number;
  readonly site: string;
  readonly governance: GovernanceStatus;
}

interface BuiltTransaction {
  readonly kind: "made";
  readonly bytes: Uint8Array;
  /** Signatures that the transaction still needs. */
  readonly missing: number;
}

/**
 * With enough signatures, passes the transaction to the operator and waits for the chain's result. Otherwise, or with
 * `print`, writes it to standard output, for others to sign or submit.
 */
export async function governSwarm(
  cluster: ClusterAccess,
  name: string,
  options: GovernOptions,
  output: Output,
): Promise<ExitCode> {
  const found = await swarmReader(cluster, name)();
  if (isFailed(found)) return output.fail(found.code, found.reason);
  const chain = chainOf(found, options.asOwner ? unknownGovernance : undefined);
  if (!chain)
    return output.fail(exitCodes.refused, `The operator has not found out yet which keys govern swarm ${name}.`);
  const keyring = createKeyring();
  const made = await makeTransaction(chain, options, keyring, output);
  keyring.close();
  if (made.kind === "failed") return output.fail(made.code, made.reason);
  const text = Buffer.from(made.bytes).toString("base64");
  if (made.missing > 0 || options.print) {
    output.line(text);
    if (made.missing > 0)
      output.error(
        `${made.missing} of ${chain.governance.threshold} signatures are missing. Put this line into a file, and have the others sign it with --transaction.`,
      );
    return exitCodes.ok;
  }
  const id = bytesToHex(sha256(made.bytes));
  const sent = await sendOrder(cluster, swarmReader(cluster, name), () => ({
    kind: "order",
    value: { metadata: { annotations: { [governanceAnnotation]: text } } },
    subject: id,
    sentence: "the transaction is on its way to the chain",
  }));
  if (sent.kind === "failed") return output.fail(sent.code, sent.reason);
  return awaitOutcome(cluster, name, text, id, options.timeout, output);
}

/** Sufficient for an owner, whose signature does not depend on the governance set. */
const unknownGovernance: GovernanceStatus = { threshold: 0, keys: [], sequence: 0 };

/** `fallback` is used if the operator does not know the governance set: none of its validators follows the chain. */
function chainOf(swarm: StoredObject, fallback?: GovernanceStatus): Chain | undefined {
  const read = readStatus(swarm["status"]);
  const status = read.kind === "ok" ? read.status : undefined;
  const governance = status?.governance ?? fallback;
  return status?.chainId && governance
    ? { id: status.chainId, epoch: status.epoch, site: swarm.metadata.name, governance }
    : undefined;
}

interface GoverningKey {
  /** Position in the governance set, or the owner's. */
  readonly key: number;
  readonly signer: Signer;
}

/** Prints the change before signing, because a co-signer has not seen it yet. */
async function makeTransaction(
  { id, epoch, site, governance }: Chain,
  options: GovernOptions,
  keyring: Keyring,
  output: Output,
): Promise<BuiltTransaction | Failed> {
  const { filename, transaction, asOwner } = options;
  if ((filename === undefined) === (transaction === undefined))
    return failed(
      exitCodes.usage,
      "Name a change with --filename, or a transaction that others signed with --transaction.",
    );
  const opened = await openKeys(keyring, options, governance);
  if (opened.kind === "failed") return opened;
  const file = filename ?? transaction ?? "";
  const text = readInput(file)?.toString("utf8").trim();
  if (text === undefined) return failed(exitCodes.usage, `${file} cannot be read.`);

  const chainId = digest(id);
  let unsigned: Uint8Array = Buffer.from(text, "base64");
  if (filename !== undefined) {
    const change = readChange(text, epoch);
    if (change.kind === "failed") return change;
    const [only, ...others] = opened.keys;
    if (asOwner && (!only || others.length > 0))
      return failed(exitCodes.usage, "An owner has only one key. Name only one with --sign.");
    unsigned =
      asOwner && only
        ? buildOwnerTransaction(chainId, epoch, site, change.action, only.signer.publicKey)
        : buildTransaction(chainId, governance.sequence, change.action, []).bytes;
  }
  const parsed = parseTransaction(unsigned);
  if (parsed.kind !== "ok") return failed(exitCodes.usage, `${file}: Contains no transaction.`);
  const { action, authority, sequence, signedBytes } = parsed.value;
  output.error(formatChange(action));
  if (parsed.value.chainId !== chainId) return failed(exitCodes.refused, "It was signed for another chain.");
  if (authority === "governance" && sequence !== governance.sequence)
    return failed(
      exitCodes.refused,
      "Another governance transaction was executed after the first signature. All signers must sign a new one.",
    );
  const signed = await addSignatures(unsigned, signedBytes, opened.keys);
  return signed.kind === "failed" ? signed : validateSignatures(signed.bytes, chainId, governance);
}

/** Checks the signatures as the chain will. */
function validateSignatures(
  bytes: Uint8Array,
  chainId: Digest,
  governance: GovernanceStatus,
): BuiltTransaction | Failed {
  const parsed = parseTransaction(bytes);
  if (parsed.kind !== "ok") throw new Error("the signed transaction does not parse");
  const { authority, signatures } = parsed.value;
  if (authority !== "governance") return { kind: "made", bytes, missing: 0 };
  const isGood = signatures.every(({ key, signature }) =>
    verifyEd25519(Buffer.from(governance.keys[key] ?? "", "hex"), parsed.value.signedBytes, signature),
  );
  const fault = isGood && parsed.value.chainId === chainId ? "" : "one of its signatures is bad";
  const missing = governance.threshold - signatures.length;
  if (fault !== "" && missing <= 0)
    return failed(exitCodes.refused, `The chain would refuse the transaction: ${fault}.`);
  return { kind: "made", bytes, missing: Math.max(0, missing) };
}

async function openKeys(
  keyring: Keyring,
  { sign = [], asOwner }: GovernOptions,
  { keys: governing }: GovernanceStatus,
): Promise<{ readonly kind: "opened"; readonly keys: readonly GoverningKey[] } | Failed> {
  const keys: GoverningKey[] = [];
  for (const name of sign) {
    const opened = await keyring.openArgument(name);
    if (opened.kind === "failed") return failed(exitCodes.usage, `The key cannot be used: ${opened.reason}.`);
    const { signer } = opened;
    const key = asOwner ? 0 : governing.indexOf(bytesToHex(signer.publicKey));
    if (key < 0)
      return failed(
        exitCodes.usage,
        `${name}: ${governing.length === 0 ? "This chain has no governance set: its genesis names no keys." : `Its key is not one of the ${governing.length} that govern this chain.`}`,
      );
    keys.push({ key, signer });
  }
  return { kind: "opened", keys };
}

async function addSignatures(
  transaction: Uint8Array,
  signedBytes: Uint8Array,
  keys: readonly GoverningKey[],
): Promise<{ readonly kind: "signed"; readonly bytes: Uint8Array } | Failed> {
  const signatures: Parameters<typeof signAlso>[1][number][] = [];
  for (const { key, signer } of keys) {
    const signed = await signer.sign(signedBytes);
    if (signed.kind === "failed") return failed(exitCodes.usage, `The key cannot be used: ${signed.reason}.`);
    signatures.push({ key, sign: () => signed.signature });
  }
  const bytes = signAlso(transaction, signatures);
  if (!bytes) throw new Error("cannot add signatures to a transaction that parsed");
  return { kind: "signed", bytes };
}

/** A transaction in the name of the institution, or the seat, that it changes; without a signature yet. */
function buildOwnerTransaction(
  chainId: Digest,
  epoch: number,
  site: string,
  action: ActionDocument,
  publicKey: Uint8Array,
): Uint8Array {
  const sign = () => new Uint8Array(64);
  switch (action.kind) {
    case "rotate-institution":
      return buildInstitutionTransaction(chainId, { currentKey: bytesToHex(publicKey), ...action }, sign).bytes;
    case "delegate-institution":
      return buildInstitutionTransaction(chainId, { signedAt: Date.now(), ...action }, sign).bytes;
    default:
      return buildSiteTransaction(chainId, epoch, action, { site, role: "owner", sign }).bytes;
  }
}

const replacedMessage =
  "Another transaction has taken its place before the chain answered. Check the current values before you sign again.";

async function awaitOutcome(
  cluster: ClusterAccess,
  name: string,
  text: string,
  id: string,
  seconds: number,
  output: Output,
): Promise<ExitCode> {
  const followed = await waitForSwarm(cluster, name, seconds * 1_000, output, (swarm) => {
    const last = swarm && chainOf(swarm)?.governance.transaction;
    if (last?.id === id && last.outcome !== "Pending") return last;
    // Another client has since submitted a transaction, and the operator forwards only the newest.
    const isReplaced = swarm && swarm.metadata.annotations?.[governanceAnnotation] !== text;
    return isReplaced ? { id, outcome: "Pending" as const, message: replacedMessage } : undefined;
  });
  const last =
    followed.kind === "timeout" ? followed.last && chainOf(followed.last)?.governance.transaction : followed.value;
  const { outcome, message } = last?.id === id ? last : { outcome: "Pending" as const, message: "" };
  if (output.json)
    writeJson(output, { name, namespace: cluster.namespace, transaction: id, outcome, message } satisfies GovernResult);
  else if (outcome !== "Pending")
    output.line(
      `validatorswarm/${bold(name)}: ${(outcome === "Granted" ? green : red)(outcome.toLowerCase())}${message === "" ? "" : `: ${message}`}`,
    );
  switch (outcome) {
    case "Granted":
      return exitCodes.ok;
    case "Pending":
      output.error(
        followed.kind === "reached"
          ? message
          : `No answer within ${seconds} s; it may still come. ${message || "Is the operator running?"}`,
      );
      return exitCodes.timeout;
    default:
      return exitCodes.refused;
  }
}
