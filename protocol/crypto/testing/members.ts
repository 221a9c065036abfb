/** A validator set with real keys, the same in every run. */

import { type Ed25519Signer, ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { testConfig } from "../../consensus/testing/cluster.ts";
import type { Ballot, EpochConfig, Parameters, RegionBallot, Vote } from "../../consensus/types.ts";
import { seatIndex } from "../../consensus/types.ts";
import { type BlsSigner, blsSigner, type MemberKeys, memberKeys } from "../bls.ts";
import { sha256 } from "../hash.ts";
import { assembleCertificate } from "../quorum-certificate-verification.ts";

export interface TestMembers {
  readonly config: EpochConfig;
  readonly members: MemberKeys;
  bls(seat: number): BlsSigner;
  peer(seat: number): Ed25519Signer;
  vote(seat: number, ballot: Ballot): Vote;
}

export function testMembers(powers: readonly number[], parameters: Partial<Parameters> = {}): TestMembers {
  const keys = powers.map((_, i) => ({
    bls: blsSigner(sha256(Uint8Array.of(i))),
    peer: ed25519Signer(sha256(Uint8Array.of(100, i))),
  }));
  const base = testConfig({ powers, parameters });
  const of = (seat: number) => {
    const found = keys[seat];
    if (!found) throw new Error(`no seat ${seat}`);
    return found;
  };
  const config: EpochConfig = {
    ...base,
    members: base.members.map((member, i) => ({
      ...member,
      blsKey: Buffer.from(of(i).bls.publicKey).toString("hex"),
      peerKey: Buffer.from(of(i).peer.publicKey).toString("hex"),
    })),
  };
  return {
    config,
    members: memberKeys(config),
    bls: (seat) => of(seat).bls,
    peer: (seat) => of(seat).peer,
    vote: (seat, ballot) => ({
      ...ballot,
      signer: seatIndex(seat),
      signature: of(seat).bls.signBallot(config, ballot),
    }),
  };
}

const parsedKeys = new WeakMap<EpochConfig, MemberKeys>();

/** A test chain certifies many blocks with one set, and parsing its keys costs as much as signing. */
function parsedKeysOf(config: EpochConfig): MemberKeys {
  if (!parsedKeys.has(config)) parsedKeys.set(config, memberKeys(config));
  return parsedKeys.get(config)!;
}

/** Returns the certificate of these seats' votes. Throws if a signature is not that of its seat. */
export function certify<Signed extends Ballot | RegionBallot>(
  config: EpochConfig,
  ballot: Signed,
  seats: readonly number[],
  signerAt: (seat: number) => Pick<BlsSigner, "signBallot">,
) {
  const votes = seats.map((seat) => ({
    signer: seatIndex(seat),
    signature: signerAt(seat).signBallot(config, ballot),
  }));
  const made = assembleCertificate(parsedKeysOf(config), ballot, votes);
  if (made.kind === "bad") throw new Error("the votes do not verify");
  return made.certificate;
}
