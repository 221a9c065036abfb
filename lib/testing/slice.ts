/** Divides a long list of checks among several runs. */
import { exitWithUsage } from "../script-arguments.ts";

/** The `number`th of `count` slices, from 1. */
export interface Slice {
  readonly number: number;
  readonly count: number;
}

/** Reads the value of `--slice`, such as `2/8`. Exits with 2 for anything else. */
export function parseSlice(text: string): Slice {
  const [, number = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (number < 1 || number > count) exitWithUsage("--slice is K/N, with K from 1 to N");
  return { number, count };
}

/**
 * Deals the groups out in turn, so that each item is in exactly one slice, together with the rest of its group. The
 * items keep their order.
 */
export function takeSlice<Item>(items: readonly Item[], slice: Slice, groupOf: (item: Item) => string): Item[] {
  const groups = [...new Set(items.map(groupOf))];
  const dealt = new Set(groups.filter((_, index) => index % slice.count === slice.number - 1));
  return items.filter((item) => dealt.has(groupOf(item)));
}
