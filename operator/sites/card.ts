/** A site's card: made by its operator, and signed by its owner outside the cluster. */

import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import {
  type Card,
  type CardContent,
  cardBytes,
  cardContentSchema,
} from "../../protocol/ledger/state/governance/site-card.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { checkPeerProof } from "../../protocol/ledger/state/membership/peer-proof.ts";
import {
  approvalOf,
  defaultMaxSeats,
  regionsOf,
  type SiteProfile,
} from "../../protocol/ledger/state/membership/site.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { firstControls } from "../first-controls.ts";
import { delegateOf, type Invalid, invalid, trialAccess } from "../genesis-document.ts";
import type { MemberChange } from "../plan/governance-transaction-types.ts";

export const unsignedCardSchema = cardContentSchema.omit({ expiresAt: true });
export type UnsignedCard = Omit<CardContent, "expiresAt">;

/** Longer than a proposal stays open, and shorter than a genesis is trusted. */
export const cardLifetimeMs = 10 * 86_400_000;

export interface CardInput {
  readonly name: string;
  readonly spec: ValidatorSwarmSpec;
  readonly members: readonly MemberChange[];
  /** The operator's ed25519 public key, hexadecimal. */
  readonly operatorKey: string;
  /** ed25519 public keys by BIC, hexadecimal, of institutions whose keys the spec leaves out. */
  readonly institutionKeys: ReadonlyMap<string, string>;
  /** Hash of the trial client's public key, hexadecimal. It acts for the institutions that have no `access`. */
  readonly trialClient?: string | undefined;
  /** Absent for a single cluster. */
  readonly connectivity?: Omit<SiteProfile, "protocolVersion"> | undefined;
}

/** Builds the card, or says what to change in the spec. */
export function buildCard(input: CardInput): { readonly kind: "ok"; readonly card: UnsignedCard } | Invalid {
  const { name, spec, members, operatorKey, institutionKeys, trialClient, connectivity } = input;
  const { site, genesis, restoreFrom, protocolVersion } = spec;
  if (site && !restoreFrom && genesis.accounts.length + genesis.governance.keys.length > 0)
    return invalid("Sites agree on accounts and governance keys in the terms. Remove them from spec.genesis.");
  const owner = genesis.keyApproval?.owner ?? site?.owner;
  if (site && owner !== site.owner)
    return invalid("spec.genesis.keyApproval.owner must be the same as spec.site.owner.");
  const chainName = site?.chainName ?? name;
  for (const { id, keys, peerProof } of members)
    if (checkPeerProof({ ...keys, peerProof }, { chainName, site: name, seat: id }, verifyEd25519) !== "")
      return invalid(
        `The keys of ${id} were not made for this seat of chain ${chainName}. If you changed spec.site.chainName, delete the swarm with its volumes and apply it again.`,
      );
  const delegate = delegateOf(genesis.delegate, institutionKeys);
  if (delegate?.kind === "invalid") return delegate;
  const controlsOf = (bic: string) => {
    const controls = firstControls(spec, bic);
    return controls && { controls };
  };
  const maxSeats = Math.max(spec.replicas, spec.autoscaling?.maxSeats ?? 0);
  const { data, error } = unsignedCardSchema.safeParse({
    chainName,
    site: {
      name,
      ...(owner && { owner }),
      ...(genesis.keyApproval && { keyApproval: approvalOf(members.map(({ keys }) => keys)) }),
      ...(maxSeats > defaultMaxSeats && { maxSeats }),
      operator: operatorKey,
      regions: regionsOf(members),
      institutions: [
        ...new Set([...genesis.institutions, ...(restoreFrom ? spec.gateway.institutions : [])].map(({ bic }) => bic)),
      ],
      profile: { ...connectivity, protocolVersion },
    },
    seats: members.map(({ keys, ...member }) => ({ ...member, ...keys, site: name })),
    institutions: (restoreFrom ? [] : genesis.institutions).map(
      ({
        bic,
        key = institutionKeys.get(bic),
        access = trialAccess(trialClient),
        lei,
        home = hubName,
        secondReference,
        reachableParties,
      }) => ({
        ...controlsOf(bic),
        bic,
        key,
        ...(access && { access }),
        ...(home !== hubName && { home }),
        ...(lei && { lei }),
        ...(secondReference && { secondReference }),
        ...(reachableParties.length > 0 && { reachableParties }),
        ...(delegate && { delegate: delegate.delegate }),
      }),
    ),
  });
  if (!error) return { kind: "ok", card: data };
  return invalid(error.issues.map(({ path, message }) => `card.${path.join(".")}: ${message}`).join(" "));
}

/** `sign`: returns the owner's ed25519 signature. `now`: ms since the Unix epoch. */
export async function signCard(
  card: UnsignedCard,
  sign: (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>,
  now: number,
): Promise<Card> {
  const content = { ...card, expiresAt: now + cardLifetimeMs };
  return { content, signature: toHex(await sign(cardBytes(content))) };
}
