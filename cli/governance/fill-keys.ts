/**
 * `swarm key fill MANIFEST`: creates the keys that a new swarm lacks. It replaces neither a key file nor a public key
 * that somebody holds, so running it again changes nothing. It does not touch a cluster.
 */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { appendFile, readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { parseDocument } from "yaml";
import { createFile } from "../../lib/fs/durable-files.ts";
import { createKeyring } from "../../lib/keys/keyring.ts";
import { isSampleKey } from "../../operator/api/sample-keys.ts";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../../operator/api/validator-swarm.ts";
import { checkAuthorities } from "../../operator/needs/access.ts";
import { delegateKey } from "../../operator/objects/names.ts";
import { checkFoundingGovernors } from "../../operator/sites/founding-governors.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { keyOfProof } from "../../protocol/ledger/state/governance/key-proof.ts";
import { tryReadFile } from "../client/read-file.ts";
import { tryReplaceFile } from "../client/replace-file.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { table } from "../output/terminal-formatting.ts";
import type { FilledKeys } from "./json-output-schemas.ts";
import { makeKeyProof } from "./prove-key.ts";

/** A key of the swarm. */
interface Slot {
  readonly file: string;
  /** Where the manifest has its public key. The operator's is in no manifest. */
  readonly path?: readonly (string | number)[];
  /** The public key there, unless it is absent or a placeholder. */
  readonly named?: string | undefined;
}

/** `spec.genesis` as its author wrote it, because the schema sorts lists. */
type WrittenGenesis = Partial<Pick<ValidatorSwarmSpec["genesis"], "institutions" | "delegate">> & {
  readonly governance?: { readonly keys?: readonly string[] };
};

export async function fillKeys(manifest: string, output: Output): Promise<ExitCode> {
  const text = tryReadFile(manifest)?.toString("utf8");
  if (text === undefined) return output.fail(exitCodes.usage, `${manifest} cannot be read.`);
  const parsed = parseValidatorSwarm(text);
  if (parsed.kind === "invalid") {
    const problems = parsed.problems.map(({ field, message }) => `  ${field && `${field}: `}${message}`);
    return output.fail(exitCodes.usage, [`${manifest} is no valid swarm:`, ...problems].join("\n"));
  }
  if (parsed.swarm.spec.restoreFrom)
    return output.fail(exitCodes.refused, "A restored chain knows no new keys. Take its keys from your backup.");
  const document = parseDocument(text);
  const slots = slotsOf(document.toJS().spec.genesis ?? {}, dirname(manifest));
  const keys: FilledKeys["keys"] = [];
  const { metadata, spec } = parsed.swarm;
  const { proofs: given = [], threshold } = spec.genesis.governance;
  const proofs = [...given];
  const governors = () => keys.filter((_, i) => slots[i]?.path?.[0] === "governance");
  try {
    await claimFolder(manifest);
    // Files that are there come first, so that a conflict is found before anything is created.
    for (const slot of slots) if (existsSync(slot.file)) await readPublicKey(slot);
    for (const slot of slots) keys.push(await ensureKey(slot));
    proofs.push(...(await makeMissingProofs(governors(), given, metadata.name)));
  } catch (error) {
    return output.fail(exitCodes.refused, `${(error as Error).message}. No key was replaced.`);
  }
  const filled = slots.flatMap(({ path, named }, i) => (path && !named ? [{ path, key: keys[i]?.publicKey }] : []));
  for (const { path, key } of filled) document.setIn(["spec", "genesis", ...path], key);
  const hasNewProofs = proofs.length > given.length;
  if (hasNewProofs) document.setIn(["spec", "genesis", "governance", "proofs"], proofs);
  const failure =
    filled.length > 0 || hasNewProofs ? tryReplaceFile(manifest, document.toString({ lineWidth: 0 })) : "";
  if (failure !== "") return output.fail(exitCodes.failed, failure);
  if (output.json) writeJson(output, { keys } satisfies FilledKeys);
  else printKeys(keys, `${filled.length} public keys were written into ${manifest}.`, output);
  const governance = { threshold, proofs, keys: governors().map(({ publicKey }) => publicKey) };
  const unproven = checkFoundingGovernors(governance, metadata.name, Date.now());
  if (unproven !== "") output.error(unproven);
  // Only a bank can name its authority, so this command cannot fill it in.
  for (const { message, remedy } of checkAuthorities(spec, Date.now()))
    output.error(`No chain is founded with this manifest yet. ${message} ${remedy}`);
  return exitCodes.ok;
}

/** An expired proof stays, because the chain may have started from this manifest, whose `genesis` cannot change then. */
function makeMissingProofs(governors: FilledKeys["keys"], given: readonly string[], chain: string): Promise<string[]> {
  const proven = given.map(keyOfProof);
  const lacking = governors.filter(({ publicKey, result }) => result !== "elsewhere" && !proven.includes(publicKey));
  return Array.fromAsync(lacking, async ({ file }) => {
    const made = await makeKeyProof(file, chain);
    if (made.kind === "failed") throw new Error(`${file}: ${made.reason.replace(/\.$/, "")}`);
    return made.proof;
  });
}

function slotsOf({ governance, institutions = [], delegate }: WrittenGenesis, folder: string): readonly Slot[] {
  const slot = (name: string, path: NonNullable<Slot["path"]>, key: string | undefined): Slot => ({
    file: join(folder, `${name}.hex`),
    path,
    named: key && !isSampleKey(key) ? key : undefined,
  });
  return [
    { file: join(folder, "operator.hex") },
    ...(governance?.keys ?? []).map((key, i) => slot(`governance/${i + 1}`, ["governance", "keys", i], key)),
    ...institutions.map(({ bic, key }, i) => slot(`institutions/${bic}`, ["institutions", i, "key"], key)),
    ...(delegate ? [slot(`institutions/${delegateKey}`, ["delegate", "key"], delegate.key)] : []),
  ];
}

/** Throws if the keys beside the manifest are another manifest's: a test swarm's keys must never found a real one. */
async function claimFolder(manifest: string): Promise<void> {
  const [folder, name] = [dirname(manifest), basename(manifest)];
  const file = join(folder, "keys-of.txt");
  await createFile(file, `${name}\n`);
  const owner = tryReadFile(file)?.toString("utf8").trim();
  if (owner !== name) throw new Error(`The keys in ${folder} belong to ${owner}. Give ${name} a folder of its own`);
  await ignoreKeys(join(folder, ".gitignore"));
}

/** The manifest is often in a Git repository, and the next `git add` must not take the private keys with it. */
async function ignoreKeys(file: string): Promise<void> {
  if (await createFile(file, "*.hex\n")) return;
  const rules = await readFile(file, "utf8");
  if (!rules.split(/\r?\n/).includes("*.hex")) await appendFile(file, /[^\n]$/.test(rules) ? "\n*.hex\n" : "*.hex\n");
}

async function ensureKey(slot: Slot): Promise<FilledKeys["keys"][number]> {
  const { file, named } = slot;
  if (named !== undefined) return { file, publicKey: named, result: existsSync(file) ? "kept" : "elsewhere" };
  const isNew = await createFile(file, `${randomBytes(32).toString("hex")}\n`);
  return { file, publicKey: await readPublicKey(slot), result: isNew ? "created" : "kept" };
}

/** Throws if the file holds no key, or another than the manifest names. */
async function readPublicKey({ file, named }: Slot): Promise<string> {
  const keyring = createKeyring();
  try {
    const opened = await keyring.openArgument(file);
    if (opened.kind === "failed") throw new Error(`${file} cannot be used: ${opened.reason}`);
    const publicKey = toHex(opened.signer.publicKey);
    if (named !== undefined && named !== publicKey) throw new Error(`${file} has another key than the manifest names`);
    return publicKey;
  } finally {
    keyring.close();
  }
}

function printKeys(keys: FilledKeys["keys"], summary: string, output: Output): void {
  const rows = keys.map(({ file, result, publicKey }) => [file, result, publicKey]);
  for (const line of table([{ title: "private key" }, { title: "file" }, { title: "public key" }], rows))
    output.line(line);
  const isAnyNew = keys.some(({ result }) => result === "created");
  output.line(isAnyNew ? `${summary} Back up the new files: there is no other copy.` : summary);
}
