/**
 * Rules about several fields, or about a change. Each is written once, in CEL. The API server evaluates it from the
 * CRD, and the CLI, the devnet and the operator evaluate the same text here, so all of them report the same message.
 */
import { evaluate, toCel } from "../cel/evaluate.ts";
import type { Problem } from "../validation-errors.ts";

/** Message of a broken rule, constant or with numbers in it. */
type RuleMessage =
  | string
  | {
      /** Fallback for an API server that cannot evaluate `cel`. */
      readonly plain: string;
      /**
       * CEL over `self` of type string. It uses `format`, because an API server assumes that `'…' + string(number)` has
       * unlimited length and refuses it as too expensive.
       */
      readonly cel: string;
    };

/** A rule about one version of its subject, which is a spec or a whole object. */
export interface Rule {
  /**
   * Path from the subject, without list positions, such as `placement.surviveRegionLoss`; "" for the subject itself.
   */
  readonly field: string;
  /**
   * CEL over `self`: true when the rule holds. An API server fills in no defaults inside lists, so there the rule must
   * treat an absent field like its default.
   */
  readonly cel: string;
  readonly sentence: RuleMessage;
}

/** A rule about two versions of its subject. */
export interface ChangeRule {
  readonly field: string;
  /** CEL over `self` and `oldSelf`. */
  readonly cel: string;
  readonly sentence: string;
}

/** Returns a problem for each broken rule. `subject` must have passed its zod schema; `root` is its path. */
export const evaluateRules = (rules: readonly Rule[], subject: unknown, root: string): readonly Problem[] =>
  findProblems(rules, { self: toCel(subject) }, root);

/** As `evaluateRules`, for a change from `before` to `now`. */
export function evaluateChangeRules(
  rules: readonly ChangeRule[],
  now: unknown,
  before: unknown,
  root: string,
): readonly Problem[] {
  return findProblems(rules, { self: toCel(now), oldSelf: toCel(before) }, root);
}

function findProblems(rules: readonly Rule[], variables: Readonly<Record<string, unknown>>, root: string) {
  return rules
    .filter(({ cel }) => evaluate(cel, variables) !== true)
    .map(({ field, sentence }) => ({
      field: [root, field].filter((part) => part !== "").join("."),
      message: typeof sentence === "string" ? sentence : String(evaluate(sentence.cel, variables)),
    }));
}
