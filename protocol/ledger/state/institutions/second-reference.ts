/**
 * The element that a bank's scheme keeps unique beside the UETR. ISO 20022 says `TxId`. In Pix all payments to one
 * static code share a TxId, and `EndToEndId` is unique (github.com/bacen/pix-api, issue 64).
 */
export const secondReferences = ["TxId", "EndToEndId", "none"] as const;
export type SecondReference = (typeof secondReferences)[number];

/**
 * A bank's second reference before its last change. The ledger recognises a copy only under the same reference, so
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
