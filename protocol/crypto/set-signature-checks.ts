/** Signature checks for verifiers of proofs, which may come with any validator set. */
import type { Certificate, EpochConfig } from "../consensus/types.ts";
import { type MemberKeys, parseMemberKeys, verifyPossession } from "./bls.ts";
import { verifyCertificate } from "./quorum-certificate-verification.ts";

const parsed = new WeakMap<EpochConfig, MemberKeys>();

export const signatureChecks = {
  /** Returns whether a quorum of the set signed the certificate; false if a key of the set is invalid. */
  verifyCertificate(certificate: Certificate, config: EpochConfig): boolean {
    const keys = parsed.get(config) ?? parseMemberKeys(config);
    if (!keys) return false;
    parsed.set(config, keys);
    return verifyCertificate(keys, certificate) !== undefined;
  },
  provesPossession: verifyPossession,
};
