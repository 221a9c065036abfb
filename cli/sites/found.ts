/** `swarm site found`: makes a genesis from cards, from a company's clusters, or for a single cluster's restore. */
import { dirname, join } from "node:path";
import { parseUnambiguousJson } from "../../lib/json.ts";
import { replayedBuckets } from "../../operator/api/spec/archive.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { found, foundFromCards, type GenesisResult } from "../../operator/sites/found.ts";
import { openChain } from "../../operator/sites/join.ts";
import { parseTerms, type Terms, termsOf } from "../../operator/sites/terms.ts";
import { type RecoverySigner, signRecovery } from "../../protocol/checkpoint/recovery-statement.ts";
import type { RestorePoint } from "../../protocol/ledger/state/genesis.ts";
import { type Card, cardSchema } from "../../protocol/ledger/state/governance/site-card.ts";
import { tryReadFile } from "../client/read-file.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { listObjects } from "../cluster/api-reads.ts";
import { type AccessOptions, type FoundAccess, openAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { applySite, fetchSignedCard, type SiteAccess } from "./card.ts";
import { confirm, describeChain, notConfirmed } from "./describe-chain.ts";
import { type RestoreOptions, readRestorePoint } from "./recovery.ts";
import { withShardsBeside } from "./shards-beside.ts";
import { withSigners } from "./signers.ts";
import { awaitCard, awaitRestorePoint, fetchGenesis, joinChain, previewJoin } from "./site-steps.ts";

export interface FoundOptions extends AccessOptions, RestoreOptions {
  readonly sign?: readonly string[];
  readonly from?: string;
  readonly yes: boolean;
  /** Seconds. */
  readonly timeout: number;
  /** Whether kubectl runs the program. */
  readonly plugin: boolean;
}

interface Founding {
  readonly options: FoundOptions;
  readonly output: Output;
  readonly contexts: readonly string[];
  /** Opens a context; by default the first. */
  readonly open: (context?: string) => FoundAccess;
  readonly restored: RestorePoint | undefined;
}

type Founded = { readonly kind: "genesis"; readonly text: string; readonly chainId: string } | Failed;

export async function foundChain(
  terms: string,
  files: readonly string[],
  options: FoundOptions,
  output: Output,
): Promise<ExitCode> {
  const mayRestore = options.from !== undefined || isSingleCluster(files, options);
  if (options.corrections !== undefined && !mayRestore)
    return output.fail(exitCodes.usage, "--corrections needs --from.");
  if (options.shards !== undefined && !mayRestore) return output.fail(exitCodes.usage, "--shards needs --from.");
  using clients = new DisposableStack();
  const contexts = options.context?.split(",") ?? [];
  const open = (context = contexts[0]) => {
    const access = openAccess({ ...options, ...(context && { context }) }, options.plugin);
    if (access.kind === "found") clients.defer(() => access.cluster.api.close());
    return access;
  };
  const from = options.from === undefined ? undefined : await readRestorePoint(options.from, options, open);
  if (from?.kind === "failed") return output.fail(from.code, from.reason);
  const result = await makeGenesis(terms, files, { options, output, contexts, open, restored: from?.point });
  if (result.kind === "failed") return output.fail(result.code, result.reason);
  if (options.corrections !== undefined && !options.sign)
    output.error("Before anyone signs, try the corrections with `checkpoint check` (docs/operations/checkpoints.md).");
  // A file gets the exact bytes, so that its SHA-256 is the chain's id.
  if (process.stdout.isTTY) output.line(result.text);
  else process.stdout.write(result.text);
  return exitCodes.ok;
}

const isSingleCluster = (files: readonly string[], { sign }: FoundOptions) => !sign && files.length === 0;

/** A file of terms has no `kind`. */
const isManifest = (file: string) => /\bValidatorSwarm\b/.test(tryReadFile(file)?.toString("utf8") ?? "");

async function makeGenesis(termsFile: string, files: readonly string[], founding: Founding): Promise<Founded> {
  const { options, contexts, restored, output } = founding;
  if (isSingleCluster(files, options) && (restored || isManifest(termsFile)))
    return restoreSingleCluster(termsFile, founding);
  const text = tryReadFile(termsFile)?.toString("utf8");
  if (text === undefined) return failed(exitCodes.usage, `${termsFile} cannot be read.`);
  const parsed = parseTerms(text);
  if (parsed.kind === "invalid") return failed(exitCodes.usage, `${termsFile}: ${parsed.reason}`);
  if (options.sign) {
    const manifests = files.length > 0 ? files : contexts.map((context) => join(dirname(termsFile), `${context}.yaml`));
    if (contexts.length === 0 || manifests.length !== contexts.length)
      return failed(exitCodes.usage, "--sign needs --context A,B,C, with one manifest for each context.");
    return withSigners(options.sign, (signers) => foundInClusters(parsed.terms, manifests, signers, founding));
  }
  if (files.length === 0 || contexts.length > 1)
    return failed(
      exitCodes.usage,
      "Name the sites' cards, or their clusters with --context and their owner with --sign.",
    );
  const cards: Card[] = [];
  for (const file of files) {
    const card = cardSchema.safeParse(parseUnambiguousJson(tryReadFile(file)?.toString("utf8") ?? "")).data;
    if (!card) return failed(exitCodes.usage, `${file} cannot be read as a card: swarm site card makes one.`);
    cards.push(card);
  }
  return present(foundFromCards(parsed.terms, cards, Date.now(), restored), output);
}

/** Describes a genesis, or the text of one, on standard error. */
function present(made: GenesisResult | string, output: Output): Founded {
  if (typeof made !== "string" && made.kind === "invalid") return failed(exitCodes.refused, made.reason);
  const text = typeof made === "string" ? made : new TextDecoder().decode(made.bytes);
  const chain = openChain({ genesis: text }, Date.now());
  if (chain.kind === "invalid") return failed(exitCodes.refused, chain.reason);
  output.error(describeChain(chain));
  return { kind: "genesis", text, chainId: chain.directory.chainId };
}

/** The manifest is its own terms, and its card needs no signature because it never leaves the cluster's administrator. */
async function restoreSingleCluster(manifest: string, { open, options, output, restored }: Founding): Promise<Founded> {
  const access = open();
  if (access.kind === "none") return failed(access.code, access.reason);
  const site = await applySite(access.cluster, manifest, "restoreFrom", output);
  if (site.kind === "failed") return site;
  if (site.spec.site)
    return failed(exitCodes.usage, `${site.name} is one of several sites: name the terms and all cards.`);
  if (!restored && replayedBuckets(site.spec).length === 0)
    return failed(exitCodes.usage, `${site.name} has no archive in a bucket: name its checkpoint with --from.`);
  const timeoutMs = options.timeout * 1_000;
  const got = await awaitCard(site.cluster, site.name, timeoutMs, output.error);
  if (got.kind === "failed") return got;
  const { cluster, name } = site;
  async function awaitReplay() {
    const read = await awaitRestorePoint(cluster, name, timeoutMs, output.error);
    if (read.kind === "read") output.error(read.fields.message);
    return read;
  }
  const from = restored
    ? { kind: "point" as const, point: restored }
    : await readRestorePoint(awaitReplay, options, open);
  if (from.kind === "failed") return from;
  const swarms = await listObjects(site.cluster, validatorSwarms);
  if (swarms.kind === "failed") return swarms;
  const point = site.spec.links?.[0] ? from.point : withShardsBeside(from.point, name, swarms.objects);
  return present(found(termsOf(site.name, site.spec), [got.card], Date.now(), point), output);
}

async function foundInClusters(
  terms: Terms,
  manifests: readonly string[],
  signers: readonly RecoverySigner[],
  founding: Founding,
): Promise<Founded> {
  const { contexts, open, options, output, restored } = founding;
  const timeoutMs = options.timeout * 1_000;
  const sites: SiteAccess[] = [];
  for (const [i, manifest] of manifests.entries()) {
    const access = open(contexts[i]);
    if (access.kind === "none") return failed(access.code, access.reason);
    const site = await applySite(access.cluster, manifest, "site", output);
    if (site.kind === "failed") return site;
    sites.push(site);
  }
  const genesis = await genesisOfSites(terms, sites, signers, founding);
  if (genesis.kind === "failed") return genesis;
  if (!options.yes && !(await confirm(`Join ${sites.length} sites to this chain?`)))
    return failed(exitCodes.refused, notConfirmed);
  const request = {
    genesis: genesis.text,
    recovery: restored && JSON.stringify(await signRecovery(genesis.chainId, signers)),
  };
  // Joining is final, so no site does before all would.
  for (const step of [previewJoin, joinChain])
    for (const { cluster, name } of sites) {
      const result = await step(cluster, name, request, timeoutMs);
      if (result.kind === "failed") return result;
      if (result.kind === "joined") output.error(`${name} has joined.`);
    }
  return genesis;
}

/** An interrupted run continues with the genesis that a site has accepted already. */
async function genesisOfSites(
  terms: Terms,
  sites: readonly SiteAccess[],
  signers: readonly RecoverySigner[],
  { options, output, restored }: Founding,
): Promise<Founded> {
  for (const { cluster, name } of sites) {
    const accepted = await fetchGenesis(cluster, name);
    if (accepted.kind === "failed" && accepted.code === exitCodes.notFound) continue;
    if (accepted.kind === "failed") return accepted;
    if (!isOfTerms(accepted.text, terms, sites, restored))
      return failed(exitCodes.refused, `${name} has joined a chain with other terms or sites.`);
    return present(accepted.text, output);
  }
  const cards: Card[] = [];
  for (const site of sites) {
    const signed = await fetchSignedCard(site, signers, options.timeout, output);
    if (signed.kind === "failed") return signed;
    cards.push(signed.card);
  }
  return present(foundFromCards(terms, cards, Date.now(), restored), output);
}

/** Founds the chain again from its own parts, so that one cluster cannot hand the others a genesis of its choice. */
function isOfTerms(
  text: string,
  terms: Terms,
  sites: readonly SiteAccess[],
  restored: RestorePoint | undefined,
): boolean {
  const chain = openChain({ genesis: text }, Date.now());
  if (chain.kind === "invalid") return false;
  const { chainName, members, institutions, time } = chain.genesis;
  const cards = chain.directory.sites
    .filter((site) => sites.some(({ name }) => name === site.name))
    .map((site) => ({
      chainName,
      site,
      seats: members.filter((seat) => seat.site === site.name),
      institutions: institutions.filter(({ bic }) => site.institutions.includes(bic)),
    }));
  const again = found(terms, cards, time, restored);
  return again.kind === "ok" && again.chainId === chain.directory.chainId;
}
