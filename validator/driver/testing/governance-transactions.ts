/** Builds evidence, and governance transactions that an authorized party can issue without limit. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import type { Digest, GovernanceTransaction } from "../../../protocol/consensus/types.ts";
import { digest, epoch, seatIndex, view } from "../../../protocol/consensus/types.ts";
import type { BlsSigner } from "../../../protocol/crypto/bls.ts";
import type { Signers } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { buildEvidence } from "../../../protocol/ledger/governance/membership/equivocation-evidence.ts";
import { provenGovernance } from "../../../protocol/ledger/proofs/chain-report-verification.ts";
import type { ActionDocument } from "../../../protocol/ledger/state/governance/action.ts";
import { buildInstitutionTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { type PeerPlace, provePeerKey } from "../../../protocol/ledger/state/membership/peer-proof.ts";
import { possessionOf } from "../../../protocol/seals/seal.ts";
import { seeded } from "./payment-messages.ts";
import type { Swarm } from "./swarm.ts";

/** Returns an institution's request for a new key. Different numbers give different requests. */
export function buildKeyRotation(swarm: Swarm, institution: number, number: number): GovernanceTransaction {
  const signer = ed25519Signer(seeded(`institution ${institution}`));
  const bic = swarm.chain.genesis.institutions[institution]?.bic ?? "";
  const [currentKey, key] = [bytesToHex(signer.publicKey), number.toString(16).padStart(64, "0")];
  const action = { kind: "rotate-institution", bic, currentKey, key, overlapSeconds: 0 } as const;
  return buildInstitutionTransaction(swarm.genesisConfig.chainId, action, signer.sign);
}

/** Returns evidence that the member notarized two blocks in the first view of an epoch. */
export function evidenceAgainst(swarm: Swarm, seat: number, at = 0): GovernanceTransaction {
  return equivocationOf(swarm.signersOf(seat).bls, swarm.genesisConfig.chainId, at);
}

/** Signs such votes with the key, and returns the evidence. It names the key, so the votes' seat does not matter. */
export function equivocationOf(bls: BlsSigner, chainId: Digest, at = 0): GovernanceTransaction {
  const vote = (byte: string) => {
    const ballot = { kind: "notarize", epoch: epoch(at), view: view(1), block: digest(byte.repeat(32)) } as const;
    return { ...ballot, signer: seatIndex(0), signature: bls.signBallot({ chainId }, ballot) };
  };
  const evidence = buildEvidence(chainId, { blsKey: bytesToHex(bls.publicKey) }, vote("aa"), vote("bb"));
  if (!evidence) throw new Error("the votes do not contradict each other");
  return evidence;
}

/** `place`: where on the test chain the keys are to be used. */
export const publicKeysOf = (
  { bls, peer, seal }: Pick<Signers, "bls" | "peer" | "seal">,
  place: Omit<PeerPlace, "chainName">,
) => ({
  blsKey: bytesToHex(bls.publicKey),
  peerKey: bytesToHex(peer.publicKey),
  proofOfPossession: bytesToHex(possessionOf({ bls, peer, seal })),
  peerProof: provePeerKey(peer, { chainName: "test", ...place }),
});

/** Returns the action that replaces a seat's genesis keys. */
export function seatRotation(swarm: Swarm, seat: number, next: Pick<Signers, "bls" | "peer">): ActionDocument {
  return {
    kind: "rotate-seat",
    seat: `seat-${seat}`,
    currentKey: swarm.genesisConfig.members[seat]?.blsKey ?? "",
    ...publicKeysOf(next, { site: swarm.chain.genesis.members[seat]?.site, seat: `seat-${seat}` }),
  };
}

/** Approves protocol version 2, and returns the height that the chain gives it; 0 if none within two virtual minutes. */
export async function scheduleNextVersion(swarm: Swarm, node: number): Promise<number> {
  const { bytes } = swarm.governance(0, { kind: "activate-protocol", version: 2 });
  for (let attempt = 0; attempt < 600; attempt++) {
    const services = swarm.nodes[node]?.driver?.services;
    await services?.submitGovernance(bytes);
    const { final, components } = (await services?.chainReport(0, [])) ?? {};
    const next = final && components && provenGovernance(final.header, components)?.protocol.next;
    if (next) return next.height;
    await swarm.world.runFor(200);
  }
  return 0;
}
