/**
 * Holds back the entries of `spec.gateway.institutions` that the chain does not permit. Gateways would refuse to work
 * with them, so a mistaken edit would stop a bank's payments.
 */

import { isDeepStrictEqual } from "node:util";
import { controlsFor, findObjections, widen } from "../../protocol/permitted-settings.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { servedInstitutions } from "../objects/gateway-placement.ts";
import type { BankPolicies } from "../observe/reports/bank-policies.ts";

type Entries = ValidatorSwarmSpec["gateway"]["institutions"];

export interface PermittedGateways {
  /** What gateways are made from, in place of `spec.gateway.institutions`. */
  readonly institutions: Entries;
  /** Says which edits are held back, and what to do about it; "" if none is. */
  readonly message: string;
  /** Says which banks cannot send, because the chain does not permit what gateways run with; "" if all can. */
  readonly stopped: string;
  /** The same for banks that only lose a webhook. */
  readonly unpushed: string;
}

/** More would not fit an Event. The next ones show when these are mended. */
const maxExplained = 3;

export const withInstitutions = (spec: ValidatorSwarmSpec, institutions: Entries): ValidatorSwarmSpec => ({
  ...spec,
  gateway: { ...spec.gateway, institutions },
});

/**
 * `running`: the last result's `institutions`. It is undefined at a first start, when there is nothing to keep.
 * `policies` are undefined while they are unknown.
 */
export function permitGateways(
  spec: ValidatorSwarmSpec,
  running: Entries | undefined,
  policies: BankPolicies | undefined,
): PermittedGateways {
  const before = servedInstitutions(withInstitutions(spec, running ?? spec.gateway.institutions));
  const held = new Set<string>();
  const edits: string[] = [];
  const stopped: string[] = [];
  const unpushed: string[] = [];
  for (const settings of servedInstitutions(spec)) {
    const { bic } = settings;
    // A bank that governance has yet to admit has no payments that could stop.
    if (policies && !policies.has(bic)) continue;
    const former = before.find((each) => each.bic === bic);
    const wanted = controlsFor(settings);
    const isChanged = !isDeepStrictEqual(wanted, former && controlsFor(former));
    const policy = policies?.get(bic);
    const finding = policy
      ? explain(bic, policy, wanted)
      : isChanged && `The new settings of ${bic} wait until validators have told the operator that bank's controls.`;
    if (!finding) continue;
    if (isChanged) {
      held.add(bic);
      const secret = former?.screening?.secretName;
      edits.push(secret === undefined ? finding : `Keep the Secret ${secret}, which gateways still mount. ${finding}`);
    }
    const objections = policy && former ? findObjections(policy.controls, controlsFor(former)) : [];
    const stops = objections.filter(({ control }) => control !== "webhooks");
    if (stops.length > 0)
      stopped.push(isChanged ? `${bic} cannot send: ${stops[0]?.reason}.` : `${bic} cannot send. ${finding}`);
    else if (!isChanged) unpushed.push(`A webhook of ${bic} is not called. ${finding}`);
  }
  return {
    institutions: keepHeld(spec, running ?? [], held),
    message: summarize(edits),
    stopped: summarize(stopped),
    unpushed: summarize(unpushed),
  };
}

function summarize(findings: readonly string[]): string {
  const more = findings.length - maxExplained;
  return [...findings.slice(0, maxExplained), ...(more > 0 ? [`${more} more banks are affected.`] : [])].join(" ");
}

/**
 * A held entry keeps its place, because the order decides which zones and webhooks have room. Its group is the spec's,
 * which no control covers, and the former one may be gone.
 */
function keepHeld({ genesis, gateway }: ValidatorSwarmSpec, running: Entries, held: ReadonlySet<string>): Entries {
  const wanted = gateway.institutions;
  const kept = running.filter(({ bic }) => held.has(bic)).map(({ group: _, ...settings }) => settings);
  const isOfGenesis = (bic: string) => genesis.institutions.some((each) => each.bic === bic);
  function formerEntry({ bic, group }: Entries[number]): Entries {
    const former = kept.find((each) => each.bic === bic);
    if (group !== undefined) return former || isOfGenesis(bic) ? [{ ...former, bic, group }] : [];
    return former ? [former] : [];
  }
  return [
    ...wanted.flatMap((each) => (held.has(each.bic) ? formerEntry(each) : [each])),
    ...kept.filter(({ bic }) => !wanted.some((each) => each.bic === bic)),
  ];
}

function explain(
  bic: string,
  { controls, announced }: NonNullable<ReturnType<BankPolicies["get"]>>,
  wanted: ReturnType<typeof controlsFor>,
): string {
  const objections = findObjections(controls, wanted);
  if (objections.length === 0) return "";
  const problem = `The spec's settings for ${bic} are not in force: ${objections.map(({ reason }) => reason).join(", and ")}.`;
  const coming = announced.filter(({ change }) => objections.some(({ control }) => control in change));
  const then = Object.assign({}, controls, ...coming.map(({ change }) => change));
  const left = findObjections(then, wanted);
  if (left.length === 0) {
    const dueAt = new Date(Math.max(...coming.map((each) => each.dueAt))).toISOString();
    return `${problem} An announced change permits them at ${dueAt}, and the operator then applies them.`;
  }
  const widened = widen(controls, wanted);
  const needed = Object.fromEntries(left.map(({ control }) => [control, widened[control]]));
  const order = JSON.stringify({ kind: "set-controls", bic, controls: needed });
  return `${problem} Correct spec.gateway.institutions, or have the bank sign this with swarm governance order (docs/operations/controls.md): ${order}`;
}
