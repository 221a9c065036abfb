/** Fields that the status and the operator's own state share. */
import { z } from "zod";
import { anyText, listMap } from "./spec/schema-field-builders.ts";

export const count = () => z.int().min(0);
export const time = () => z.iso.datetime();
export const name = () => anyText(63);
export const digest = () => anyText(64);
/**
 * A list whose entries are identified by some of their fields. An apply that removes the last entry may leave the list
 * absent, which counts as empty.
 */
export const entries = <Entry extends z.ZodObject>(entry: Entry, keys: readonly string[], maxItems: number) =>
  listMap(entry, keys, maxItems).default([]);

export const stages = [
  "Starting",
  "Shadowing",
  "AwaitingPromotion",
  "Promoting",
  "Promoted",
  "RollingBack",
  "Recovering",
] as const;

export const number = () => z.number();
