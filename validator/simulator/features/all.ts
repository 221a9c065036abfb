import { admission } from "./admission.ts";
import { aggregators } from "./aggregators.ts";
import { copies } from "./copies.ts";
import { cutOffs } from "./cut-offs.ts";
import { days } from "./days.ts";
import { expulsion } from "./expulsion.ts";
import type { Feature } from "./feature.ts";
import { followUps } from "./follow-ups.ts";
import { funder } from "./funder.ts";
import { funding } from "./funding.ts";
import { limits } from "./limits.ts";
import { links } from "./links.ts";
import { netting } from "./netting.ts";
import { overload } from "./overload.ts";
import { owners } from "./owners.ts";
import { pending } from "./pending.ts";
import { proposals } from "./proposals.ts";
import { reservations } from "./reservations.ts";
import { restore } from "./restore.ts";
import { roles } from "./roles.ts";
import { seals } from "./seals.ts";
import { secondKeys } from "./second-keys.ts";
import { suspension } from "./suspension.ts";
import { theft } from "./theft.ts";
import { upgrade } from "./upgrade.ts";
import { volumes } from "./volumes.ts";
import { zones } from "./zones.ts";

/** In the order in which they shape a scenario and take their steps. */
export const features: readonly Feature[] = [
  aggregators,
  roles,
  seals,
  secondKeys,
  proposals,
  owners,
  admission,
  expulsion,
  zones,
  pending,
  reservations,
  netting,
  funding,
  funder,
  limits,
  theft,
  suspension,
  copies,
  followUps,
  volumes,
  upgrade,
  cutOffs,
  days,
  overload,
  restore,
  links,
];

export const featureNames = features.map(({ name }) => name);

/** Returns the options for a world with exactly these features. */
export const only = (...names: readonly string[]) => ({ with: names, without: featureNames });

export const canMeet = (...pair: readonly [string, string]): boolean =>
  !features.some(({ name, excludes = "" }) => pair.includes(name) && pair.includes(excludes));
