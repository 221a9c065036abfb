/** What the chain lets this gateway do for one bank, given the gateway's settings (docs/operations/gateways.md). */

import type { Controls } from "../../protocol/ledger/state/institutions/controls.ts";
import {
  type ControlledSettings,
  controlsFor,
  findObjections,
  type Objection,
  pinnedWebhook,
} from "../../protocol/permitted-settings.ts";
import { type Chains, type Followed, isUnavailable } from "./chains.ts";
import type { Directory } from "./participant-directory.ts";

/** Each refusal is a sentence for the bank, and undefined while there is none. */
export interface Permit {
  readonly objections: readonly Objection[];
  /** Why nothing is signed for the bank, and nothing is sent to its screening service. */
  readonly signingRefusal: string | undefined;
  /** Why none of its data is read here. This gateway may be outside the bank's zone. */
  readonly readingRefusal: string | undefined;
  readonly pushingRefusal: (url: string) => string | undefined;
}

const ADVICE = "correct the gateway's settings, or permit them with the order set-controls";
const UNLISTED_WEBHOOK = `the chain does not list this webhook: ${ADVICE}`;

/** Returns a function that gives the bank's present permit. It compares the settings once for each new directory. */
export function followPermit(bic: string, settings: ControlledSettings, chains: () => Chains<Followed>): () => Permit {
  const wanted = controlsFor(settings);
  let last: { hub: Directory | undefined; home: Directory | undefined; permit: Permit } | undefined;
  return () => {
    const hub = chains().directory();
    // A gateway that is cut off from the hub hears of a tighter control from the bank's home alone.
    const chain = hub?.isLinked ? chains().homeOf(hub.institution(bic) ?? -1) : undefined;
    const home = chain && !isUnavailable(chain) ? chain.directory() : undefined;
    if (last === undefined || last.hub !== hub || last.home !== home) {
      const rows = [hub, home].flatMap((each) => each?.institutions.get(each.institution(bic) ?? -1) ?? []);
      const controls = rows.flatMap(({ policy }) => policy?.controls ?? []);
      const isKnown = rows.length > 0 && controls.length === rows.length;
      last = { hub, home, permit: isKnown ? permitUnder(bic, controls, wanted) : withoutControls(bic) };
    }
    return last.permit;
  };
}

function permitUnder(bic: string, all: readonly Controls[], wanted: ReturnType<typeof controlsFor>): Permit {
  const objections = all.flatMap((controls) => findObjections(controls, wanted));
  const refusalOf = (found: Objection | undefined) =>
    found && `this gateway's settings for ${bic} are not permitted, because ${found.reason}: ${ADVICE}`;
  const readingRefusal = refusalOf(objections.find(({ control }) => control === "zones"));
  const isListed = (url: string) => all.every(({ webhooks }) => webhooks.includes(pinnedWebhook(url)));
  return {
    objections,
    signingRefusal: refusalOf(objections.find(({ control }) => control !== "webhooks")),
    readingRefusal,
    pushingRefusal: (url) => readingRefusal ?? (isListed(url) ? undefined : UNLISTED_WEBHOOK),
  };
}

function withoutControls(bic: string): Permit {
  const refusal = `this gateway does not know the controls of ${bic}: the bank is not on the chain yet, or this release cannot read them`;
  return {
    objections: [],
    signingRefusal: refusal,
    readingRefusal: refusal,
    pushingRefusal: () => refusal,
  };
}
