/** `swarm site card`: applies a site's manifest, waits for the card that its operator makes, and signs it. */
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { signCard } from "../../operator/sites/card.ts";
import type { RecoverySigner } from "../../protocol/checkpoint/recovery-statement.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { applyManifests } from "../swarms/apply.ts";
import { readManifests } from "../swarms/read-manifest-files.ts";
import { withSigners } from "./signers.ts";
import { awaitCard } from "./site-steps.ts";

export interface CardOptions {
  readonly filename?: string;
  readonly sign: string;
  /** Seconds. */
  readonly timeout: number;
}

export interface SiteAccess {
  readonly cluster: ClusterAccess;
  readonly name: string;
}

export async function printCard(
  cluster: ClusterAccess,
  name: string | undefined,
  options: CardOptions,
  output: Output,
): Promise<ExitCode> {
  const { filename, sign, timeout } = options;
  if ((name === undefined) === (filename === undefined))
    return output.fail(exitCodes.usage, "Name either a swarm, or its manifest with -f.");
  const signed = await withSigners([sign], async (signers) => {
    const applied = filename === undefined ? undefined : await applySite(cluster, filename, "site", output);
    if (applied?.kind === "failed") return applied;
    return fetchSignedCard(applied ?? { cluster, name: name ?? "" }, signers, timeout, output);
  });
  if (signed.kind === "failed") return output.fail(signed.code, signed.reason);
  writeJson(output, signed.card);
  return exitCodes.ok;
}

/** Applies a file with one swarm. Refuses one without the field `needed`, which would start a chain of its own. */
export async function applySite(cluster: ClusterAccess, file: string, needed: "site" | "restoreFrom", output: Output) {
  const read = readManifests([file], cluster.namespace);
  const { swarm } = checkValidatorSwarm(read.manifests[0]?.object);
  if (read.invalid.length === 0 && (read.manifests.length !== 1 || !swarm?.spec[needed]))
    return failed(exitCodes.usage, `${file} must hold one ValidatorSwarm with spec.${needed}.`);
  const options = { filename: [file], dryRun: false, forceConflicts: false };
  const code = await applyManifests(cluster, options, { ...output, json: false, line: output.error }, read);
  if (code !== exitCodes.ok || !swarm) return failed(code, `${file} was not applied.`);
  const { name, namespace = cluster.namespace } = swarm.metadata;
  return { kind: "applied", cluster: { ...cluster, namespace }, name, spec: swarm.spec } as const;
}

/** Signs with the key that the card names as its owner. `timeout`: seconds. */
export async function fetchSignedCard(
  { cluster, name }: SiteAccess,
  signers: readonly RecoverySigner[],
  timeout: number,
  output: Output,
) {
  const got = await awaitCard(cluster, name, timeout * 1_000, output.error);
  if (got.kind === "failed") return got;
  const { site, chainName } = got.card;
  const owner = signers.find(({ publicKey }) => toHex(publicKey) === site.owner);
  if (!owner) return failed(exitCodes.usage, `--sign does not name the key of ${name}'s spec.site.owner.`);
  const card = await signCard(got.card, owner.sign, Date.now());
  const weights = site.regions.map((region) => `${region.weight} in ${region.name}`).join(", ");
  const until = new Date(card.content.expiresAt).toISOString().slice(0, 10);
  output.error(
    `Signed the card of ${name} for chain ${chainName}: weight ${weights}; ${site.institutions.join(", ")}. It expires on ${until}.`,
  );
  return { kind: "signed", card } as const;
}
