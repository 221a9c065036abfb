/** The shipped manifests, from which tests derive theirs. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { mergePatch } from "../../devnet/api-server/json.ts";
import { readQuickstartDocument } from "../../operator/api/testing/quickstart.ts";

/** The quickstart's banks. */
export const frankfurt = "QSWADEFFXXX";
export const newYork = "QSWBUS33XXX";
export const singapore = "QSWCSGSGXXX";
export const stockholm = "QSWDSESSXXX";

export const manifestPath = (name: string) => join(import.meta.dirname, `../../manifests/${name}.yaml`);

/** Returns the document of `manifests/NAME.yaml`, unchecked. That of the quickstart is its fixture. */
export const readManifest = (name: string) =>
  name === "quickstart" ? readQuickstartDocument() : parse(readFileSync(manifestPath(name), "utf8"));

/**
 * Returns a copy of the manifest, with a merge patch applied to its spec. Unless that says otherwise, its banks choose
 * the next day for late payments, so that a load which runs across midnight UTC loses none.
 */
export function deriveManifest(manifest: string | object, spec: object) {
  const copy = (value: object) => JSON.parse(JSON.stringify(value));
  const derived = typeof manifest === "string" ? readManifest(manifest) : copy(manifest);
  derived.spec = mergePatch(derived.spec, copy(spec));
  for (const bank of derived.spec.genesis?.institutions ?? []) bank.latePayments ??= "next-day";
  return derived;
}

/** Returns the spec of the production sample with four seats instead of eight, two of them in its zone. */
export function withFourSeats<Spec extends { readonly regions: readonly object[] }>(spec: Spec): Spec {
  return {
    ...spec,
    replicas: 4,
    regions: spec.regions.slice(0, 4).map((region) => ({ ...region, weight: 12 })),
    autoscaling: undefined,
    // The zone cannot lose one of only two regions.
    placement: undefined,
    // A required region now has only one seat, which could not be replaced otherwise.
    disruption: { allowSettlementPause: true },
  };
}
