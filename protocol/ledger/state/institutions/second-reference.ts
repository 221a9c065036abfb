/**
 * The element that a bank's scheme keeps unique beside the UETR. ISO 20022 says `TxId`. In Pix all payments to one
 * static code share a TxId, and `EndToEndId` is unique (github.com/bacen/pix-api, issue 64).
 */
export const secondReferences = ["TxId", "EndToEndId", "none"] as const;
export type SecondReference = (typeof secondReferences)[number];

/**
 * A second reference that a bank has had. The ledger recognises a copy only under the same reference, so
 * messages with the two must never be valid at once. The former one therefore stays in force until all that were signed
 * before the change have expired.
 */
export interface FormerReference {
  readonly name: SecondReference;
  /** The block time up to which gateways sign with it, ms since the Unix epoch. */
  readonly until: number;
}

/** Gateways poll the directory, and all know of a change after this time, ms. */
export const referenceNoticeMs = 15_000;

/** Messages with the former reference expire at most this long after `until`. Those with the new one wait for that, ms. */
export const referencePauseMs = 5_000;

interface References {
  /** Default: `TxId`. */
  readonly secondReference?: SecondReference | undefined;
  /** Newest first, and each name once. */
  readonly formerReferences?: readonly FormerReference[] | undefined;
}

/**
 * Returns the former reference that is still in force at this time, ms. A shard cannot refuse a change that arrives
 * just before the last one takes effect, so two may be waiting for their end, and the older is in force.
 */
export const formerInForce = ({ formerReferences }: References, time: number): FormerReference | undefined =>
  formerReferences?.findLast(({ until }) => time < until);

/** Returns a bank's former references once a block of this time has announced the next. Times are in ms. */
export function formerReferencesAfter(
  { secondReference: name = "TxId", formerReferences }: References,
  next: SecondReference,
  { time, expiryWindow }: { readonly time: number; readonly expiryWindow: number },
): References["formerReferences"] {
  // An announced reference that nobody has used yet is simply replaced.
  if (name === next || time < (formerReferences?.[0]?.until ?? 0) - referenceNoticeMs) return formerReferences;
  const earlier = formerReferences?.filter((one) => one.name !== name) ?? [];
  return [{ name, until: time + referenceNoticeMs + expiryWindow }, ...earlier];
}
