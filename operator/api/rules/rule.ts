/**
 * A cross-field or transition rule. Each rule is written once: the API server evaluates `cel`, offline tools evaluate
 * `holds`, and both report the same message.
 */
import type { Problem } from "../validation-errors.ts";

/** Message of a broken rule, constant or with numbers in it. */
export type RuleMessage<Subject> =
  | string
  | {
      /** Fallback for an API server that cannot evaluate `cel`. */
      readonly plain: string;
      /**
       * CEL over `self` of type string, with the same text as `of`. It uses `format`, because an API server assumes
       * that `'…' + string(number)` has unlimited length and refuses it as too expensive.
       */
      readonly cel: string;
      readonly of: (subject: Subject) => string;
    };

/** A rule about one version of the subject. */
export interface Rule<Subject> {
  /**
   * Path from the subject, without list positions, such as `placement.surviveRegionLoss`; "" for the subject itself.
   */
  readonly field: string;
  /** CEL over `self`: true when the rule holds. */
  readonly cel: string;
  readonly sentence: RuleMessage<Subject>;
  readonly holds: (subject: Subject) => boolean;
}

/** A rule about two versions of the subject. */
export interface ChangeRule<Subject> {
  readonly field: string;
  /** CEL over `self` and `oldSelf`. */
  readonly cel: string;
  readonly sentence: string;
  readonly holds: (now: Subject, before: Subject) => boolean;
}

/** Evaluates rules and returns a problem for each broken one; `root` is the subject's path. */
export function evaluateRules<Subject>(
  rules: readonly Rule<Subject>[],
  subject: Subject,
  root: string,
): readonly Problem[] {
  return rules
    .filter((rule) => !rule.holds(subject))
    .map(({ field, sentence }) => ({
      field: joinPath(root, field),
      message: typeof sentence === "string" ? sentence : sentence.of(subject),
    }));
}

/** Evaluates rules about a change and returns a problem for each broken one; `root` is the subject's path. */
export function evaluateChangeRules<Subject>(
  rules: readonly ChangeRule<Subject>[],
  now: Subject,
  before: Subject,
  root: string,
): readonly Problem[] {
  return rules
    .filter((rule) => !rule.holds(now, before))
    .map(({ field, sentence }) => ({ field: joinPath(root, field), message: sentence }));
}

/** Joins two dotted paths; either may be empty. */
export const joinPath = (root: string, field: string) => [root, field].filter((part) => part !== "").join(".");
