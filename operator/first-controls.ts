/** The controls with which a bank of `spec.genesis` begins. Afterwards only the bank or governance changes them. */

import { isDeepStrictEqual } from "node:util";
import {
  controlNames,
  controlsOf,
  defaultControls,
  type SomeControls,
} from "../protocol/ledger/state/institutions/controls.ts";
import { strongestLock, weakestLock } from "../protocol/ledger/state/institutions/locks.ts";
import { controlsFor, findObjections, widen } from "../protocol/permitted-settings.ts";
import { bucketNamed } from "./api/spec/object-stores.ts";
import type { ValidatorSwarmSpec } from "./api/validator-swarm.ts";
import { servedInstitutions } from "./objects/gateway-placement.ts";

type Genesis = ValidatorSwarmSpec["genesis"];
type Bank = Genesis["institutions"][number];

/** Returns those that differ from the defaults, and undefined if none does. */
export function firstControls(spec: ValidatorSwarmSpec, bic: string): SomeControls | undefined {
  const settings = servedInstitutions(spec).find((each) => each.bic === bic) ?? {};
  const bank = spec.genesis.institutions.find((each) => each.bic === bic);
  return withoutDefaults({
    ...controlsFor(settings),
    ...storeControls(spec),
    ...(bank && statedControls(spec.genesis, bank)),
  });
}

/** Returns the tightest controls that all of the spec's stores meet. */
function storeControls(spec: ValidatorSwarmSpec): SomeControls {
  const { archive, checkpoints } = spec;
  const lockOf = (store: string | undefined) => (store === undefined ? null : bucketNamed(spec, store).objectLock);
  const stores = (archive ? [archive, ...archive.zones] : []).flatMap(({ destination, second }) =>
    second ? [destination.objectStore, second.objectStore] : [destination.objectStore],
  );
  return {
    lock: weakestLock(stores.map(lockOf)),
    backupLock: lockOf(checkpoints?.destination.objectStore),
    trailGigabytes: archive?.auditGigabytes,
  };
}

/** Returns the controls that `spec.genesis` states. The others come from fields that may change later. */
function statedControls({ controls = {} }: Genesis, bank: Bank): SomeControls {
  const { delaySeconds, retentionDays, personalDataDays } = controls;
  const { approveEntries, approveReleases, latePayments } = bank;
  const own = { approveEntries, approveReleases, latePayments };
  return { delaySeconds, retentionDays, personalDataDays, ...own };
}

/** Returns whether a bank began with the controls that `spec.genesis` states. */
export function hasStatedControls(genesis: Genesis, bank: Bank, began: SomeControls | undefined): boolean {
  const controls = { ...began, ...statedControls(genesis, bank) };
  return isDeepStrictEqual(withoutDefaults(controls), withoutDefaults(began ?? {}));
}

function withoutDefaults(controls: SomeControls): SomeControls | undefined {
  const all = controlsOf({ controls });
  const names = controlNames.filter((name) => !isDeepStrictEqual(all[name], defaultControls[name]));
  return names.length === 0 ? undefined : Object.fromEntries(names.map((name) => [name, all[name]]));
}

/**
 * Returns the first controls of a bank that two sites serve, each with its own addresses and zone; "conflict" if they
 * disagree on anything else, such as whether it screens at all.
 */
export function mergeFirstControls(
  one: SomeControls | undefined,
  other: SomeControls | undefined,
): SomeControls | undefined | "conflict" {
  const a = controlsOf({ controls: one });
  const b = controlsOf({ controls: other });
  // The strictest of any bank applies to every site's stores anyway.
  const ofStores = {
    lock: strongestLock([a.lock, b.lock]),
    backupLock: strongestLock([a.backupLock, b.backupLock]),
    trailGigabytes: a.trailGigabytes && b.trailGigabytes && Math.max(a.trailGigabytes, b.trailGigabytes),
  };
  const merged = { ...a, ...widen(a, b), ...ofStores };
  const agree =
    isDeepStrictEqual(merged, { ...b, ...widen(a, b), ...ofStores }) &&
    [widen(a, b), widen(b, a)].every((both) => [a, b].every((each) => findObjections(both, each).length === 0)) &&
    (a.headerSigners === null) === (b.headerSigners === null);
  return agree ? withoutDefaults(merged) : "conflict";
}
