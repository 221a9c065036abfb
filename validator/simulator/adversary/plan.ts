/**
 * A plan of attack: what the faulty members send, to whom and when, and the conditions that they meet. Plans know no
 * attack by name. They are drawn at random and then changed a little at a time.
 */
import { z } from "zod";
import type { Dice } from "../dice.ts";
import { timelyDelayMs } from "./bound.ts";

/**
 * The view that a message belongs to, by who leads it and the views around it. Of a faulty primary's seven views, the
 * first three are `faulty`, the next three `late-faulty` and the seventh `last-faulty`; `first-correct` follows.
 */
const situations = ["faulty", "late-faulty", "last-faulty", "first-correct", "correct"] as const;

/** What a correct member would send. Without a rule it is sent at once. */
const duties = ["proposal", "notarize", "finalize", "nullify", "certificate", "batch", "answer", "other"] as const;
/**
 * What a correct member would not send at that moment: a notarization as soon as it has one, and a nullify vote as soon
 * as the view begins. Without a rule it is not sent.
 */
export const extras = ["notarization", "early-nullify"] as const;
const kinds = [...duties, ...extras] as const;

/** `leader`: the first correct leader from that view on. The other correct members are dealt into three groups. */
export const audiences = ["leader", "x", "y", "z"] as const;

const ruleSchema = z.object({
  when: z.array(z.enum(situations)),
  what: z.array(z.enum(kinds)),
  to: z.array(z.enum(audiences)),
  /** How long the message is held back. `timeouts` are those of the faulty member's own core. */
  delay: z.union([z.literal("forever"), z.object({ ms: z.number() }), z.object({ timeouts: z.number() })]),
});

export const planSchema = z.object({
  /** Later rules override earlier ones. */
  rules: z.array(ruleSchema),
  /** True if faulty leaders order only their own batches. */
  censors: z.boolean(),
  /** Time after which an idle faulty leader proposes an empty block, ms. */
  emptyAfterMs: z.number(),
  /** Round trip that the faulty members feign, as a multiple of the true one. */
  feignedDistance: z.number(),
  seed: z.number(),
  /** One-way delay between two members, ms. */
  delayMs: z.number(),
  /** True if only the last seat is that far away, and the others are four times closer to each other. */
  hasOutlier: z.boolean(),
  /** Time between two messages of clients, ms. The longest lets the chain rest. */
  paymentEveryMs: z.number(),
  /** How long clients pay, ms. Some attacks first have to stretch or shrink the timeouts. */
  payingMs: z.number(),
  /** True if every other message goes to a faulty member. */
  paysAtFaulty: z.boolean(),
  /** True if a faulty member makes a batch of its own in each of its views, which it can withhold from some. */
  makesBatches: z.boolean(),
  /** True if blocks cost CPU time, so that leaders pace them. */
  isPaced: z.boolean(),
  timeoutPolicy: z.enum(["jacobson", "ema", "learned"]),
});

export type Rule = z.infer<typeof ruleSchema>;
export type Plan = z.infer<typeof planSchema>;
export type Situation = Rule["when"][number];
export type Kind = Rule["what"][number];
export type Audience = Rule["to"][number];

/** Returns all of the choices, one, all but one, or about half. */
function drawSome<Choice>(choices: readonly Choice[], dice: Dice): Choice[] {
  // The first choice is drawn more often. Among the audiences it is the leader, who is one member against many.
  const one = dice.chance(0.3) ? choices[0]! : dice.pick(choices);
  const half = choices.filter((each) => each === one || dice.chance(0.5));
  return dice.pick([[...choices], [one], choices.filter((each) => each !== one), half]);
}

function drawDelay(dice: Dice): Rule["delay"] {
  const delays = [{ ms: 0 }, { ms: 0 }, { ms: 50 + dice.below(2_000) }, { timeouts: dice.below(120) / 100 }];
  return dice.chance(0.5) ? "forever" : dice.pick(delays);
}

const ruleParts: { readonly [Part in keyof Rule]: (dice: Dice) => Rule[Part] } = {
  when: (dice) => drawSome(situations, dice),
  what: (dice) => (dice.chance(0.6) ? [dice.pick(kinds)] : drawSome(kinds, dice)),
  to: (dice) => drawSome(audiences, dice),
  delay: drawDelay,
};

const maxRules = 10;

const planParts: { readonly [Part in keyof Plan]: (dice: Dice) => Plan[Part] } = {
  rules: (dice) => Array.from({ length: 2 + dice.below(5) }, () => drawAll(ruleParts, dice)),
  censors: (dice) => dice.chance(0.8),
  emptyAfterMs: (dice) => dice.pick([1, 1, 100, 10_000]),
  feignedDistance: (dice) => dice.pick([0, 1, 100]),
  seed: (dice) => dice.below(1_000_000),
  delayMs: (dice) => dice.pick([10, 40, timelyDelayMs]),
  hasOutlier: (dice) => dice.chance(0.3),
  paymentEveryMs: (dice) => dice.pick([250, 1_000, 6_000]),
  payingMs: (dice) => dice.pick([10_000, 10_000, 10_000, 30_000]),
  paysAtFaulty: (dice) => dice.chance(0.3),
  makesBatches: (dice) => dice.chance(0.3),
  isPaced: (dice) => dice.chance(0.3),
  timeoutPolicy: (dice) => dice.pick(planSchema.shape.timeoutPolicy.options),
};

type Parts<Whole> = { readonly [Part in keyof Whole]: (dice: Dice) => Whole[Part] };

const namesOf = <Whole>(parts: Parts<Whole>) => Object.keys(parts) as (keyof Whole)[];

const drawAll = <Whole>(parts: Parts<Whole>, dice: Dice): Whole =>
  Object.fromEntries(namesOf(parts).map((name) => [name, parts[name](dice)])) as Whole;

function redrawOne<Whole>(whole: Whole, parts: Parts<Whole>, dice: Dice): Whole {
  const name = dice.pick(namesOf(parts));
  return { ...whole, [name]: parts[name](dice) };
}

export const drawPlan = (dice: Dice): Plan => drawAll(planParts, dice);

/** Returns the plan with one rule added, removed or changed, or with one condition changed. */
export function varyPlan(plan: Plan, dice: Dice): Plan {
  const { rules } = plan;
  const at = dice.below(rules.length);
  const rule = rules[at];
  const added = { ...plan, rules: [...rules, drawAll(ruleParts, dice)].slice(-maxRules) };
  if (!rule) return added;
  const changed = { ...plan, rules: rules.with(at, redrawOne(rule, ruleParts, dice)) };
  const removed = { ...plan, rules: rules.toSpliced(at, 1) };
  return dice.pick([added, added, changed, changed, removed, redrawOne(plan, planParts, dice)]);
}

/** Returns how long the plan holds this message back. */
export function delayOf({ rules }: Plan, when: Situation, what: Kind, to: Audience): Rule["delay"] {
  const rule = rules.findLast((each) => each.when.includes(when) && each.what.includes(what) && each.to.includes(to));
  return rule?.delay ?? (extras.some((extra) => extra === what) ? "forever" : { ms: 0 });
}
