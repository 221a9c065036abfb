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
}

interface Stored {
  readonly access?: Access | undefined;
  readonly controls?: SomeControls | undefined;
  readonly announced?: readonly Announcement[] | undefined;
}

export const policyShape = {
  access: accessStateSchema.optional(),
  controls: controlsSchema.optional(),
  announced: announcementsSchema.optional(),
};
const storedSchema = z.strictObject(policyShape);

/** Returns the text of `Institution.policy` in the directory. */
export const encodePolicy = ({ access, controls, announced }: Stored): string =>
  access || controls || announced ? canonicalJson({ access, controls, announced }) : "";

/** Returns undefined for a text that is no policy. It must not be taken for the defaults, which demand nothing. */
export function decodePolicy(text: string): Policy | undefined {
  const stored = text === "" ? {} : storedSchema.safeParse(tryParseJson(text)).data;
  return stored && { access: stored.access ?? {}, controls: controlsOf(stored), announced: stored.announced ?? [] };
}
