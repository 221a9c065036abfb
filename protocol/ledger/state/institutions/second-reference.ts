/**
 * The element that a bank's scheme keeps unique beside the UETR. ISO 20022 says `TxId`. In Pix all payments to one
 * static code share a TxId, and `EndToEndId` is unique (github.com/bacen/pix-api, issue 64).
 */
export const secondReferences = ["TxId", "EndToEndId", "none"] as const;
export type SecondReference = (typeof secondReferences)[number];
