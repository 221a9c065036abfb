/**
 * Network conditions that a user or a test sets for links, in the ConfigMap `<swarm>-links`. Its entries are `from.to:
 * "cut"`, `"delay=80ms"`, `"rate=250000"` (bytes a second), or several of these with commas. `from` and `to` are a
 * pod's name, a seat, a region or `any`. Deleting an entry, or the map, heals the link.
 *
 * kubectl create configmap quickstart-links --from-literal=eu-west.us-east=delay=40ms --from-literal=any.eu-west-0=cut
 */

import type { Pair } from "./links.ts";
import { healthyLink, type LinkConditions } from "./traffic-shaper.ts";

export interface Member {
  readonly pod: string;
  readonly seat: string;
  readonly region: string;
}

export interface LinkRules {
  /** Returns the worst conditions of all entries that match the pair. */
  readonly conditionsFor: (from: Member, to: Member) => LinkConditions;
  /** One message per invalid entry. */
  readonly problems: readonly string[];
}

interface Rule extends Pair {
  readonly conditions: LinkConditions;
}

export const linkRulesSuffix = "-links";
const maxDelayMs = 600_000;
const maxBytesPerSecond = 1e12;

export function parseLinkRules(data: unknown): LinkRules {
  const rules: Rule[] = [];
  const problems: string[] = [];
  for (const [key, text] of Object.entries(typeof data === "object" && data !== null ? data : {})) {
    const [from, to, ...rest] = key.split(".");
    const conditions = parseConditions(text);
    if (!from || !to || rest.length > 0) problems.push(`"${key}" is no pair: write from.to`);
    else if (typeof conditions === "string") problems.push(`"${key}": ${conditions}`);
    else rules.push({ from, to, conditions });
  }
  const matchesMember = (selector: string, { pod, seat, region }: Member) =>
    ["any", pod, seat, region].includes(selector);
  return {
    conditionsFor: (from, to) =>
      rules
        .filter((rule) => matchesMember(rule.from, from) && matchesMember(rule.to, to))
        .reduce((worst, { conditions }) => worstOf(worst, conditions), healthyLink),
    problems,
  };
}

/** Returns an error message when the entry is invalid. */
function parseConditions(text: unknown): LinkConditions | string {
  if (typeof text !== "string") return "it is no text";
  let conditions = healthyLink;
  for (const part of text.split(",").map((one) => one.trim())) {
    const [, name, number] = /^(cut|delay|rate)(?:=(\d{1,15})(?:ms)?)?$/.exec(part) ?? [];
    const value = Number(number);
    if (name === "cut" && number === undefined) conditions = { ...conditions, cut: true };
    else if (name === "delay" && value <= maxDelayMs) conditions = { ...conditions, delayMs: value };
    else if (name === "rate" && value >= 1 && value <= maxBytesPerSecond)
      conditions = { ...conditions, bytesPerSecond: value };
    else return `"${part.slice(0, 40)}" is not cut, delay=80ms or rate=250000`;
  }
  return conditions;
}

function worstOf(one: LinkConditions, other: LinkConditions): LinkConditions {
  const rates = [one.bytesPerSecond, other.bytesPerSecond].filter((rate) => rate > 0);
  return {
    cut: one.cut || other.cut,
    delayMs: Math.max(one.delayMs, other.delayMs),
    bytesPerSecond: rates.length === 0 ? 0 : Math.min(...rates),
  };
}
