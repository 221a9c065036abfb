/**
 * The protocol versions: which rules of state transition are in force, and which come next. They are chain state that
 * only governance changes.
 */
import { z } from "zod";

export interface Protocol {
  /** The version in force. */
  readonly version: number;
  /** The next version, already granted, with its first height. */
  readonly next?: { readonly version: number; readonly height: number } | undefined;
}

const number = z.int().min(1);
export const protocolSchema = z.strictObject({
  version: number,
  next: z.strictObject({ version: number, height: number }).optional(),
});

/** Returns the protocol version for the block at this height. */
export function versionAt({ version, next }: Protocol, height: number): number {
  return next && height >= next.height ? next.version : version;
}
