/** A bank's policy, which is its access and its controls, as validators pass it on in the directory. */

import { z } from "zod";
import { tryParseJson } from "../../../../lib/json.ts";
import { canonicalJson } from "../../canonical-json.ts";
import { type Access, accessStateSchema } from "./access.ts";
import {
  type Announcement,
  announcementsSchema,
  type Controls,
  controlsOf,
  controlsSchema,
  type SomeControls,
} from "./controls.ts";

export interface Policy {
  readonly access: Access;
  /** Those in force, with their defaults. */
  readonly controls: Controls;
  readonly announced: readonly Announcement[];
  /** Date of the newest order that has changed it, ms since the Unix epoch; 0 if none has. */
  readonly policyAt: number;
}

interface Stored {
  readonly access?: Access | undefined;
  readonly controls?: SomeControls | undefined;
  readonly announced?: readonly Announcement[] | undefined;
  readonly policyAt?: number | undefined;
}

export const policyShape = {
  access: accessStateSchema.optional(),
  controls: controlsSchema.optional(),
  announced: announcementsSchema.optional(),
  policyAt: z.int().nonnegative().optional(),
};
const storedSchema = z.strictObject(policyShape);

/** Returns the text of `Institution.policy` in the directory. */
export const encodePolicy = ({ access, controls, announced, policyAt }: Stored): string =>
  access || controls || announced ? canonicalJson({ access, controls, announced, policyAt }) : "";

/** Returns undefined for a text that is no policy. It must not be taken for the defaults, which demand nothing. */
export function decodePolicy(text: string): Policy | undefined {
  const stored = text === "" ? {} : storedSchema.safeParse(tryParseJson(text)).data;
  if (!stored) return undefined;
  const { access = {}, announced = [], policyAt = 0 } = stored;
  return { access, controls: controlsOf(stored), announced, policyAt };
}
