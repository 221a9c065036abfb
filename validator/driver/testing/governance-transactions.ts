/** Builds evidence, and governance transactions that an authorized party can issue without limit. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import type { Digest, GovernanceTransaction } from "../../../protocol/consensus/types.ts";
import { digest, epoch, seatIndex, view } from "../../../protocol/consensus/types.ts";
import type { BlsSigner } from "../../../protocol/crypto/bls.ts";
import type { Signers } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { buildEvidence } from "../../../protocol/ledger/equivocation-evidence.ts";
import { type ActionDocument, buildInstitutionTransaction } from "../../../protocol/ledger/governance-transaction.ts";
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

export const publicKeysOf = ({ bls, peer }: Pick<Signers, "bls" | "peer">) => ({
  blsKey: bytesToHex(bls.publicKey),
  peerKey: bytesToHex(peer.publicKey),
  proofOfPossession: bytesToHex(bls.provePossession(peer.publicKey)),
});

/** Returns the action that replaces a seat's genesis keys in this epoch. */
export function seatRotation(swarm: Swarm, seat: number, next: Pick<Signers, "bls" | "peer">, at = 0): ActionDocument {
  return {
    kind: "rotate-seat",
    epoch: at,
    seat: `seat-${seat}`,
    currentKey: swarm.genesisConfig.members[seat]?.blsKey ?? "",
    ...publicKeysOf(next),
  };
}

/**
 * Submits governance's first transaction, for protocol version 2 so many blocks later, until the node accepts it: members
 * have to declare the version first. Gives up after two virtual minutes.
 */
export async function activateWhenDeclared(swarm: Swarm, node: number, blocks: number) {
  for (let attempt = 0; ; attempt++) {
    const services = swarm.nodes[node]?.driver?.services;
    const height = (services?.status().executedHeight ?? 0) + blocks;
    const { bytes } = swarm.governance(0, { kind: "activate-protocol", version: 2, height });
    const isAccepted = (await services?.submitGovernance(bytes))?.kind === "accepted";
    if (isAccepted || attempt === 600) return { bytes, height, isAccepted };
    await swarm.world.runFor(200);
  }
}
