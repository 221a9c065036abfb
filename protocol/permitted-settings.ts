/**
 * Compares a site's settings for a bank with the bank's controls on the chain (docs/operations/controls.md). Gateways
 * and the operator both ask here, so they cannot disagree.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Controls } from "./ledger/state/institutions/controls.ts";

/** The part of `spec.gateway.institutions[]`, and of a gateway's `institutions[]`, that the chain must permit. */
export interface ControlledSettings {
  readonly zone?: string | undefined;
  readonly screening?:
    | { readonly url: string; readonly secretName?: string | undefined; readonly instant?: boolean | undefined }
    | undefined;
  readonly webhook?: { readonly url?: string | undefined; readonly requestsUrl?: string | undefined } | undefined;
  readonly signedHeaders?: { readonly certificates: readonly string[] } | undefined;
}

export type SettingControls = Pick<Controls, "zones" | "screening" | "webhooks" | "headerSigners">;

/** Returns the tightest controls that permit these settings. */
export function controlsFor({ zone, screening, webhook, signedHeaders }: ControlledSettings): SettingControls {
  return {
    zones: [zone ?? null],
    screening: screening
      ? {
          urls: [withoutCredentials(screening.url)],
          ...(screening.secretName !== undefined && { secretNames: [screening.secretName] }),
          ...(screening.instant && { instant: true }),
        }
      : null,
    webhooks: union([webhook?.url ?? [], webhook?.requestsUrl ?? []].flat().map(pinnedWebhook)),
    headerSigners: signedHeaders ? union(signedHeaders.certificates.map(fingerprintOf)) : null,
  };
}

const withoutCredentials = (url: string) => url.replace(/^(https?:\/\/)[^/?#\\]*@/, "$1");

/** Returns a webhook's URL as the chain lists it. Every site can read the chain, and a query often holds a token. */
export const pinnedWebhook = (url: string): string => withoutCredentials(url).replace(/[?#].*/s, "");

/** A text that is no certificate verifies nothing, so any hash will do for it. */
function fingerprintOf(pem: string): string {
  const [, base64 = ""] = /-----BEGIN CERTIFICATE-----([^-]*)-/.exec(pem) ?? [];
  return bytesToHex(sha256(Buffer.from(base64, "base64")));
}

const union = <Item>(...lists: readonly (readonly Item[])[]): Item[] => [...new Set(lists.flat())];

/** One setting that the chain does not permit. */
export interface Objection {
  readonly control: keyof SettingControls;
  /** A clause such as "the chain demands screening". */
  readonly reason: string;
}

const outside = <Item>(permitted: readonly Item[], wanted: readonly Item[]) =>
  wanted.filter((item) => !permitted.includes(item));

/**
 * Each returns "" if the control permits what is wanted. Checking more than the chain demands is permitted, as long as
 * no data goes anywhere else for it.
 */
const checks: {
  readonly [Name in keyof SettingControls]: (chain: SettingControls[Name], wanted: SettingControls[Name]) => string;
} = {
  zones(chain, wanted) {
    const [zone] = outside(chain, wanted);
    if (zone === undefined) return "";
    return zone === null
      ? `the chain demands the zone ${chain.join(" or ")}`
      : `the chain does not list the zone ${zone}`;
  },
  screening(chain, wanted) {
    if (!wanted) return chain ? "the chain demands screening" : "";
    const [url] = outside(chain?.urls ?? [], wanted.urls);
    if (!chain || url !== undefined) return `the chain does not list the screening service ${url}`;
    const [secret] = outside<string | null>(chain.secretNames ?? [null], wanted.secretNames ?? [null]);
    if (secret === null) return `the chain demands the screening Secret ${chain.secretNames?.join(" or ")}`;
    if (secret !== undefined) return `the chain does not list the screening Secret ${secret}`;
    return chain.instant && !wanted.instant ? "the chain demands the screening of SCT Inst payments" : "";
  },
  webhooks(chain, wanted) {
    const urls = outside(chain, wanted);
    return urls.length === 0 ? "" : `the chain does not list the webhook ${urls.join(" or ")}`;
  },
  headerSigners(chain, wanted) {
    if (!chain) return "";
    if (!wanted) return "the chain demands signed headers";
    const [signer] = outside(chain, wanted);
    return signer === undefined ? "" : `the chain does not list the header signer ${signer}`;
  },
};

/** Returns what the controls in force do not permit of `wanted`, which comes from `controlsFor`; empty if nothing. */
export function findObjections(chain: SettingControls, wanted: SettingControls): readonly Objection[] {
  const check = <Name extends keyof SettingControls>(control: Name) => ({
    control,
    reason: checks[control](chain[control], wanted[control]),
  });
  return (Object.keys(checks) as (keyof SettingControls)[]).map(check).filter(({ reason }) => reason !== "");
}

/**
 * Returns the controls that permit `wanted`, and keep permitting the addresses, zones and signers that `chain` lists:
 * other sites may use them, and so do the gateways that are about to be replaced.
 */
export function widen(chain: SettingControls, wanted: SettingControls): SettingControls {
  const { screening, headerSigners } = wanted;
  return {
    zones: union(chain.zones, wanted.zones),
    screening: screening && {
      ...screening,
      urls: union(chain.screening?.urls ?? [], screening.urls),
      ...(screening.secretNames && { secretNames: union(chain.screening?.secretNames ?? [], screening.secretNames) }),
    },
    webhooks: union(chain.webhooks, wanted.webhooks),
    headerSigners: headerSigners && union(chain.headerSigners ?? [], headerSigners),
  };
}
