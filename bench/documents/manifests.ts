/** The measured swarms, derived from a build's own sample manifests. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { readSample } from "../../operator/api/testing/samples.ts";

/**
 * `replicated` is the quickstart with a second gateway. In `confirming`, every bank decides on instant payments, and
 * in `screened` it has a screening hook.
 */
export type Setup = "quickstart" | "replicated" | "confirming" | "screened" | "production";

export interface Bank {
  readonly bic: string;
  readonly certificateSubject: string;
  /** The currency that it pays in. */
  readonly currency: string;
}

/** Shorter than a round, so that a round pays for archiving its own payments. */
export const archiveIntervalSeconds = 2;

/** Returns the sample with the departures that docs/internals/benchmarks.md lists, and no others. */
export function readManifest(root: string, setup: Setup) {
  const read = (name: string) => parse(readFileSync(join(root, `manifests/${name}.yaml`), "utf8"));
  // Early builds have one file, and refuse today's fields.
  const isOneFile = existsSync(join(root, "manifests/production.yaml"));
  const production = isOneFile ? read("production") : parse(readSample("production", join(root, "manifests")));
  const sample = setup === "production" ? production : read("quickstart");
  const { image: _, monitoring: __, autoscaling: ___, checkpoints: ____, ...spec } = sample.spec;
  const { resources, tls } = production.spec.gateway;
  spec.gateway = { ...spec.gateway, resources, tls, ...(setup === "replicated" && { replicas: 2 }) };
  for (const placed of [...spec.regions, spec.gateway, spec.archive ?? {}]) placed.nodeSelector = undefined;
  if (spec.archive) {
    const volumes = { destination: { pvc: {} }, keys: undefined, zones: undefined };
    spec.archive = { ...spec.archive, ...volumes, intervalSeconds: archiveIntervalSeconds };
  }
  // The devnet generates the keys that the manifest does not name.
  const { institutions, delegate } = spec.genesis;
  if (delegate) delegate.key = undefined;
  const accounts: { institution: string; currency: string }[] = spec.genesis.accounts;
  if (setup === "confirming") for (const account of accounts) Object.assign(account, { confirmInstant: true });
  const banks: Bank[] = [];
  for (const institution of institutions) {
    const { bic } = institution;
    const certificateSubject = `CN=${bic}`;
    Object.assign(institution, { key: undefined, certificateSubject });
    banks.push({ bic, certificateSubject, currency: accounts.find((each) => each.institution === bic)!.currency });
  }
  return { manifest: JSON.parse(JSON.stringify({ ...sample, spec })), banks };
}
