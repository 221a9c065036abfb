/** A chain of banks with a site each. Signatures are cheap stand-ins that still depend on key and message. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, concat } from "../../codec/binary-reader-writer.ts";
import type { GovernanceTransaction } from "../../consensus/types.ts";
import type { ActionDocument, SiteRole } from "../state/governance/action.ts";
import { diffSeats, seatDocuments } from "../state/governance/seat-changes.ts";
import { type Card, cardBytes, cardContentSchema } from "../state/governance/site-card.ts";
import { buildSiteTransaction } from "../state/governance/transaction.ts";
import { provePeerKey } from "../state/membership/peer-proof.ts";
import { powerIn, regionsOf, seatsOfSite } from "../state/membership/site.ts";
import { acceptingCrypto, decisionOf, keyProofOf, testChain, testGenesis } from "./chain.ts";
import { inSites } from "./sites.ts";

export const keyOf = (name: string): string => bytesToHex(sha256(utf8ToBytes(name)));
export const signerOf = (name: string) => ({
  key: keyOf(name),
  sign: (bytes: Uint8Array) => concat(hexToBytes(keyOf(name)), bytes),
});
const verify = (key: Uint8Array, bytes: Uint8Array, signature: Uint8Array) => bytesEqual(concat(key, bytes), signature);

/** Returns the proofs with which the keys with these names become governors of the chain. */
export const proofsOf = (chain: string, names: string) =>
  [...names].map((name) => keyProofOf(chain, keyOf(name), signerOf(name).sign));

export const validatorKeys = (name: string) => ({
  blsKey: keyOf(name).padEnd(96, "0"),
  peerKey: keyOf(name),
  proofOfPossession: "00".repeat(96),
});

/** Returns what the peer key with this name signs for a seat. */
export const peerProofOf = (name: string, site: string | undefined, seat: string, chainName = "test") =>
  provePeerKey(signerOf(name), { chainName, site, seat });

/** Returns seat `n` of a site, whose region has the site's name. */
export const seatOf = (site: string, n: number, power: number) => ({
  id: `${site}-${n}`,
  power,
  region: site,
  zones: [] as string[],
  ...validatorKeys(`${site}-${n}`),
  peerProof: peerProofOf(`${site}-${n}`, site, `${site}-${n}`),
});

/** The owner's key has the site's name. */
const keysOfSite = (name: string) => ({ name, owner: keyOf(name), operator: keyOf(`operator ${name}`) });

export function cardOf(site: string, seats = [seatOf(site, 0, 12)], changes: object = {}): Card {
  const bic = "QSWECATTXXX";
  const content = cardContentSchema.parse({
    chainName: "test",
    expiresAt: testGenesis().genesis.time + 86_400_000,
    site: { ...keysOfSite(site), regions: regionsOf(seats), institutions: [bic] },
    seats,
    institutions: [{ bic, key: keyOf(bic) }],
    ...changes,
  });
  return { content, signature: bytesToHex(signerOf(site).sign(cardBytes(content))) };
}

/** Founds sites a, b, c, … with one seat of this power each, or as `soleSite` a with all seats. All owners but one govern. */
export function foundConsortium(
  powers: readonly number[] = [12, 12, 12, 12],
  { checksPeerKeys = false, soleSite = false } = {},
) {
  const names = [..."abcdefg"];
  const members = powers.map((power, i) => (soleSite ? seatOf("a", i, power) : seatOf(names[i] ?? "", 0, power)));
  const governance = { threshold: Math.max(1, powers.length - 1), keys: names.slice(0, powers.length).map(keyOf) };
  const chain = testChain(
    inSites(members, governance, (i) => keysOfSite(names[soleSite ? 0 : i] ?? "")),
    { crypto: { ...acceptingCrypto, verifySignature: verify, ...(checksPeerKeys && { verifyEd25519: verify }) } },
  );
  const { chainId, ledger } = chain;
  /** Executes the transaction in a block. Returns why it is refused; "" if it is granted. */
  const run = (transaction: GovernanceTransaction, minutes = 1) =>
    chain.execute([], { governance: [transaction] }, { closing: transaction.closesEpoch, minutes }).governance[0]
      ?.reason;
  const bySite = (site: string, action: ActionDocument, role: SiteRole = "operator") => {
    const { sign } = signerOf(role === "owner" ? site : `operator ${site}`);
    return buildSiteTransaction(chainId, ledger.state.set.epoch, action, { site, role, sign });
  };
  const byGovernance = (action: ActionDocument) => {
    const { keys, threshold } = ledger.state.governance;
    const signers = names
      .map(signerOf)
      .filter(({ key }) => keys.includes(key))
      .slice(0, threshold);
    return decisionOf(chainId, chain.genesis.time, action, chain.blocks.length, signers);
  };
  return {
    chain,
    ledger,
    run,
    bySite,
    byGovernance,
    govern: (action: ActionDocument) => run(byGovernance(action)),
    /** Lets the site's operator give its seats 0, 1, … these powers. A seat with 0 is left out. */
    split(site: string, ...shares: readonly number[]) {
      const seats = shares.map((power, n) => seatOf(site, n, power)).filter(({ power }) => power > 0);
      const held = seatDocuments(ledger.state.set).filter((seat) => seat.site === site);
      return run(bySite(site, { kind: "set-seats", site, ...diffSeats(held, seats) }));
    },
    powerOf: (site: string) => powerIn(seatsOfSite(ledger.state.set, site)),
  };
}
